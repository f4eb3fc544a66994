# The programs that look for data races. tests/support/harness/sanitize builds them with VARIANT=tsan, and runs them.

$(eval $(call compile_dir,tests/database/race,$(TOP),$(call suite_flags,sim)))

ifeq ($(VARIANT),tsan)
# reached.c records the addresses of functions, which therefore must not depend on where the program is loaded.
RACE_LIBS := -no-pie -Wl,--wrap=env_work_run $(WHOLE_LIBS)

# The simulated machine stands for the kernel, so it is not instrumented. Its atomics would order a worker after the
# loop, and hide races.
SIMULATOR    := $(wildcard lib/env/env_fault*.c chapters/06-simulation/src/env_sim*.c)
CAMPAIGN_SRC := $(patsubst %,tests/database/race/%.c,race_campaign reached worker_threads) \
                $(patsubst %,tests/database/sim/helpers/%.c,arrivals chaos sim_checker sim_client sim_ingest \
                                                            small_thresholds sql_traffic)
CAMPAIGN_OBJ := $(call object,$(CAMPAIGN_SRC)) $(HARNESS_OBJ) $(filter-out $(call object,$(SIMULATOR)),$(PRODUCT)) \
                $(call object,final/live/sim_cluster.c) $(SIMULATOR:%.c=$(B)/uninstrumented/%.o)

$(eval $(call program,tests/race/cairnd,$(LINKED.cairnd) $(call object,tests/database/race/reached.c),$(RACE_LIBS)))
RACE_LIBS += -Wl,--wrap=sim_work_submit $(PKG_LIBS.support)
$(eval $(call program,tests/race/campaign,$(CAMPAIGN_OBJ),$$(RACE_LIBS)))

# An ordinary object is made again whenever one of its headers changes, and so is its twin.
OBJECTS += $(call object,$(SIMULATOR))
$(B)/uninstrumented/%.o: %.c $(B)/obj/%.o
	$(call say,CC    $<)
	$(Q)mkdir -p $(@D) && $(COMPILE.chapters/06-simulation) -fno-sanitize=thread -c -o $@ $<
endif

## test | make test-race | run simulated clusters with real worker threads under ThreadSanitizer (Linux only)
.PHONY: test-race
TOOLS.test-race := tests/database/race/deps
test-race:
	@env -u MAKEFLAGS -u MAKELEVEL tests/support/harness/sanitize races
