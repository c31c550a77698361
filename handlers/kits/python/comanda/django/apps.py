from django.apps import AppConfig


class ComandaConfig(AppConfig):
    name = "comanda.django"
    label = "comanda"
