"""A shop on Django: migrations, queries with joins, aggregates and dates, constraints, the admin's pages."""
import datetime
import os
import re
import sys
from decimal import Decimal

import django
from django.core.management import call_command

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
django.setup()
call_command("makemigrations", "shop", verbosity=0)
call_command("migrate", verbosity=1)

from django.contrib.auth.models import User  # noqa: E402
from django.db import IntegrityError, transaction  # noqa: E402
from django.db.models import Avg, Count, Exists, F, Max, Min, OuterRef, StdDev, Subquery, Sum, Window  # noqa: E402
from django.db.models.functions import RowNumber, TruncMonth  # noqa: E402
from django.test import Client  # noqa: E402
from shop.models import Customer, Order, Tag  # noqa: E402

START = datetime.datetime(2024, 1, 31, 12, 0, tzinfo=datetime.timezone.utc)


def fill():
    User.objects.create_superuser("admin", "admin@example.com", "secret")
    tags = [Tag.objects.create(name=name) for name in ("red", "green", "blue")]
    customers = [Customer.objects.create(name=f"C{i}", email=f"c{i}@example.com", born=datetime.date(1990, 1, 1 + i),
                                         extra={"level": i, "list": [1, {"a": None}]}) for i in range(10)]
    Order.objects.bulk_create([
        Order(customer=customers[i % 10], placed=START + datetime.timedelta(days=i), total=i * Decimal("1.25"), paid=i % 3 == 0,
              weight=i / 7, duration=datetime.timedelta(minutes=i), photo=bytes([i])) for i in range(200)])
    Order.objects.first().tags.set(tags[:2])


def ask():
    order = Order.objects.first()
    yield order.placed, order.total, order.duration, bytes(order.photo), order.tags.count()
    yield list(Customer.objects.annotate(n=Count("orders"), sum=Sum("orders__total"), last=Max("orders__placed")).filter(n__gt=1)
               .order_by("-sum").values_list("name", "n", "sum", "last")[:3])
    yield list(Order.objects.annotate(month=TruncMonth("placed")).values("month").annotate(n=Count("id"), mean=Avg("total"))
               .order_by("month").values_list("month", "n", "mean"))
    yield list(Order.objects.filter(placed__year=2024, placed__month=3, customer__name__icontains="c1").values_list("total", flat=True))
    yield (Order.objects.filter(tags__name="red").exclude(paid=True).count(), Order.objects.filter(customer__extra__level=3).count(),
           Customer.objects.filter(extra__list__contains=[1]).count())
    large = Order.objects.filter(customer=OuterRef("pk"), total__gt=240)
    yield list(Customer.objects.filter(Exists(large)).order_by("name").values_list("name", flat=True))
    newest = Order.objects.filter(customer=OuterRef("pk")).order_by("-placed").values("total")[:1]
    yield list(Customer.objects.annotate(newest=Subquery(newest)).values_list("name", "newest").order_by("name")[:2])
    row = Window(RowNumber(), partition_by=F("customer"), order_by=F("placed").desc())
    yield list(Order.objects.annotate(row=row).order_by("row", "-placed").values_list("total", "row")[:2])
    yield Order.objects.aggregate(Sum("total"), Min("placed"), StdDev("total"), Count("customer", distinct=True))
    yield list(Order.objects.dates("placed", "month"))
    yield list(Customer.objects.filter(name="C1").values_list("name").union(Tag.objects.values_list("name")).order_by("name"))


def refused(action):
    try:
        with transaction.atomic():
            action()
    except IntegrityError as error:
        return str(error).splitlines()[0]


def change():
    first = Customer.objects.get(email="c0@example.com")
    yield refused(lambda: Customer.objects.create(name="x", email="c1@example.com"))
    yield refused(lambda: Order.objects.create(customer=first, placed=START, total=-1))
    yield Customer.objects.get_or_create(email="c1@example.com", defaults={"name": "z"})[1]
    yield Customer.objects.update_or_create(email="new@example.com", defaults={"name": "new"})[1]
    with transaction.atomic():
        customer = Customer.objects.select_for_update().get(email="c2@example.com")
        customer.name = "changed"
        customer.save()
    yield Order.objects.filter(paid=False).update(total=F("total") + 1)
    yield Customer.objects.get(email="c3@example.com").delete()[0], Customer.objects.count()


def browse():
    client = Client()
    yield client.login(username="admin", password="secret")
    for page in ("", "shop/order/", "shop/order/?paid__exact=1", "shop/order/?placed__year=2024&placed__month=3", "shop/order/?q=C1&o=3.-4",
                 f"shop/order/{Order.objects.first().pk}/change/", "shop/customer/", "auth/user/"):
        answer = client.get(f"/admin/{page}")
        counted = re.search(r"\d+ (orders?|customers?|users?|results?)\b", answer.content.decode())
        yield page, answer.status_code, counted and counted.group()
    yield client.post("/admin/shop/tag/add/", {"name": "violet"}).status_code, Tag.objects.filter(name="violet").exists()


fill()
for part in (ask, change, browse):
    for answer in part():
        print(answer)
call_command("inspectdb")
