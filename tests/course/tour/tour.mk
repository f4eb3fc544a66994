# The tour: one story on the nodes of several chapters (tour.py).

TOUR_BINS := $(filter $(foreach n,01 03 04 05 08 09 10 11 12 13 14 15,$(B)/$(n)-%),$(NODE_BINS))

## learn | make tour | run each chapter's database through one story and show what is new (CH=04: one of them)
.PHONY: tour
TOOLS.tour := tests/course/tour/deps
tour: $(TOUR_BINS)
	@BUILD=$(B) tests/course/tour/tour.py $(CH)
