"""For manage.py test: one class rolls back after each test, the other truncates all tables."""
from django.db import IntegrityError, transaction
from django.test import TestCase, TransactionTestCase

from .models import Customer, Tag


class RolledBack(TestCase):
    @classmethod
    def setUpTestData(cls):
        Tag.objects.create(name="red")

    def test_a_duplicate_is_refused(self):
        with self.assertRaises(IntegrityError), transaction.atomic():
            Tag.objects.create(name="red")
        self.assertEqual(["red"], [tag.name for tag in Tag.objects.iterator()])

    def test_case_is_ignored_beyond_ascii(self):
        Customer.objects.create(name="Émile", email="emile@example.com")
        self.assertEqual(1, Customer.objects.filter(name__iexact="éMILE").count())


class Truncated(TransactionTestCase):
    reset_sequences = True

    def test_keys_start_at_one(self):
        Tag.objects.create(name="blue")
        with transaction.atomic():
            self.assertEqual(1, Tag.objects.select_for_update(skip_locked=True).get().pk)
