# The benchmarks. ARGS is passed on to each; final/docs/benchmarks.md has the results.

.PHONY: bench bench-etcd bench-ranges bench-tls bench-tracing bench-growth
.PHONY: bench-backup bench-feed bench-search bench-update bench-engines

$(foreach b,ranges tracing growth feed,$(eval TOOLS.bench-$(b) := final/bench/deps))
$(foreach b,tls backup search update,$(eval TOOLS.bench-$(b) := final/bench/deps final/bench/postgres-deps))

## bench | make bench | selects, inserts and TPC-B on one node and on three (ARGS="--old=DIR --postgres": compare with those)
## bench | make bench PEERS=1 | measure and publish the manual's benchmarks, beside PostgreSQL, etcd and Redis; 42 minutes
## bench | make bench QUERIES=1 | 59 queries of an application on a million rows, compared with PostgreSQL (ARGS=--help)
ifeq ($(PEERS),1)
TOOLS.bench := $(wildcard final/bench/*deps)
else
TOOLS.bench := final/bench/deps $(if $(filter 1,$(QUERIES)),final/bench/postgres-deps)
endif
bench: $(FINAL_BINS) $(BENCH_BINS)
ifeq ($(PEERS),1)
	@BUILD=$(B) tests/support/python -u final/bench/peers.py $(ARGS)
else ifeq ($(QUERIES),1)
	@BUILD=$(B) tests/support/python -u final/bench/queries.py $(ARGS)
else
	@BUILD=$(B) exec final/bench/run $(ARGS)
endif

## bench | make bench-capacity | the CPU time of a transaction on 1, 3, 6 and 9 real nodes, to check the model; ten minutes (TPCC_DIR=: also TPC-C)
## bench | make bench-capacity EMULATE=1 | the throughput of 1, 3, 6 and 9 saturated nodes, on emulated machines; ten minutes
.PHONY: bench-capacity
CAPACITY_PARTS := $(if $(filter 1,$(EMULATE)),scale-out,capacity capacity-tpcc)
TOOLS.bench-capacity := final/bench/deps $(if $(TPCC_DIR),final/bench/sysbench-deps)
bench-capacity: $(FINAL_BINS)
	@BUILD=$(B) tests/support/python -u final/bench/peers.py --parts $(CAPACITY_PARTS) --print $(ARGS)

## bench | make bench-etcd | puts, reads and watchers on three nodes, compared with etcd; two minutes
TOOLS.bench-etcd := final/bench/etcd-deps
bench-etcd: $(FINAL_BINS) $(B)/bench/etcd_bench
	@BUILD=$(B) tests/support/python -u final/bench/etcd.py $(ARGS)

## bench | make bench-ranges | the cost of ranges (ARGS=commit, idle, failover, load, bulk or garbage)
## bench | make bench-tls | the cost of TLS for point reads, compared with PostgreSQL; two minutes
## bench | make bench-tracing | the cost of tracing for point reads: off, on, and with a failed collector; two minutes
bench-ranges bench-tls bench-tracing: $(FINAL_BINS)
	@BUILD=$(B) tests/support/python -u final/bench/$(@:bench-%=%).py $(ARGS)

## bench | make bench-growth | checks that cost grows no faster than the work, beside the last release; under ten minutes (ARGS=--help)
## bench | make bench-backup | backup and restore of 1 GB, compared with pg_dump and pg_restore (ARGS=--mb=100)
## bench | make bench-feed | the lag of a change feed at 5,000 updates a second; one minute
## bench | make bench-search | indexing and searching 100,000 documents, compared with PostgreSQL's GIN; two minutes
## bench | make bench-update | an UPDATE of a million rows beside other clients, compared with PostgreSQL; ten minutes (ARGS=--rows=100000)
bench-growth bench-backup bench-feed bench-search bench-update: $(FINAL_BINS)
	@BUILD=$(B) tests/support/python -u final/bench/$(@:bench-%=%).py $(ARGS)

## bench | make bench-limits | the longest iteration of the event loop at each documented limit
.PHONY: bench-limits
bench-limits: $(FINAL_BINS)
	@BUILD=$(B) CLUSTER_LIMITS=1 CLUSTER_STRICT=1 tests/database/cluster/run --part=stalls

## bench | make bench-engines | the four storage engines, as a table and a chart; two minutes (ARGS=--publish)
bench-engines: $(B)/bench/engine_bench
	@tests/support/python final/bench/engines.py --bench=$(B)/bench/engine_bench $(ARGS)

## bench | make bench-model | a model of the capacity of 1, 3, 9 and 27 nodes, in the simulator; five minutes (ARGS=--help)
.PHONY: bench-model
TOOLS.bench-model := $(if $(findstring --calibrate,$(ARGS)),final/bench/deps)
bench-model: $(B)/bench/model_bench $(if $(findstring --calibrate,$(ARGS)),$(FINAL_BINS))
	@BUILD=$(B) tests/support/python -u final/bench/model.py $(ARGS)

# The model has its own copy of the node's objects, which report every basic block to model/meter.c. Left out are the
# simulator, the engines, and code that none of its workloads runs. It needs a linker with --wrap, so `make` does not
# build it.
ifneq ($(filter bench-model $(B)/bench/model_bench,$(MAKECMDGOALS)),)
UNMETERED := gen final chapters/06-simulation chapters/16-etcd chapters/18-functions chapters/19-search \
             $(addprefix chapters/02-engines/src/,mem lsm btree rocksdb) \
             $(addprefix chapters/14-sql/src/,ddl builds pg_catalog) \
             $(addprefix chapters/17-operations/src/,backup dashboard feeds security)
METERED   := $(filter-out $(UNMETERED:%=$(B)/obj/%/%),$(PRODUCT))
DIVERTED  := $(shell sed -n 's/^DIVERT(\(.*\));/-Wl,--wrap=\1/p' final/bench/model/meter.c)
MODEL_OBJ := $(call object,$(wildcard final/bench/model/*.c)) $(filter-out $(METERED),$(WHOLE)) \
             $(METERED:$(B)/obj/%=$(B)/metered/%)
$(eval $(call program,bench/model_bench,$(MODEL_OBJ),$$(DIVERTED) $(OWN_LIBS.cairnd) $(WHOLE_LIBS)))
$(B)/metered/%.o: %.c $(B)/obj/lib/.flags | $(call upto,GEN_H,$(TOP))
	$(call say,CC    $<)
	$(Q)mkdir -p $(@D) && $(call flags_of,$<) -O1 -g0 -w -fsanitize-coverage=trace-pc $(TO_OBJECT)
endif
