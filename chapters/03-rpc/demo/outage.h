/* outage.h - a thousand clients, and a service that is down for two seconds: how often do they
 * knock? A model by arithmetic alone, with the decisions of retry.h or without. */
#ifndef CAIRN_OUTAGE_H
#define CAIRN_OUTAGE_H

/* Prints a line for every second. `naive`: clients call again until it works. */
void outage_print(bool naive);

#endif
