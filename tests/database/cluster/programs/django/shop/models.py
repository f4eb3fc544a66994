import uuid

from django.contrib.auth.models import User
from django.db import models


class Tag(models.Model):
    name = models.SlugField(unique=True)


class Customer(models.Model):
    user = models.OneToOneField(User, null=True, blank=True, on_delete=models.SET_NULL)
    name = models.CharField(max_length=100, db_index=True)
    email = models.EmailField(unique=True)
    born = models.DateField(null=True, blank=True)
    key = models.UUIDField(default=uuid.uuid4, unique=True)
    extra = models.JSONField(default=dict)


class Order(models.Model):
    customer = models.ForeignKey(Customer, on_delete=models.CASCADE, related_name="orders")
    placed = models.DateTimeField()
    paid = models.BooleanField(default=False)
    total = models.DecimalField(max_digits=10, decimal_places=2)
    weight = models.FloatField(null=True)
    duration = models.DurationField(null=True)
    photo = models.BinaryField(null=True)
    tags = models.ManyToManyField(Tag)

    class Meta:
        ordering = ["-placed"]
        constraints = [models.CheckConstraint(check=models.Q(total__gte=0), name="total_not_negative"),
                       models.UniqueConstraint(fields=["customer", "placed"], name="one_at_a_time")]
        indexes = [models.Index(fields=["customer", "-placed"])]
