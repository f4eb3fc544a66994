from django.contrib import admin

from .models import Customer, Order, Tag


class OrderAdmin(admin.ModelAdmin):
    list_display = ["id", "customer", "placed", "total", "paid"]
    list_filter = ["paid", "placed"]
    search_fields = ["customer__name"]
    date_hierarchy = "placed"


admin.site.register(Order, OrderAdmin)
admin.site.register(Customer)
admin.site.register(Tag)
