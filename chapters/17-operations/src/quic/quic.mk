# The optional QUIC transport (final/docs/quic.md). Only QUIC_SOURCES are compiled with the headers of
# a newer OpenSSL, and only cairnd is linked with it. All other objects are those of the default build.

QUIC_DIR := chapters/17-operations/src/quic
QUIC_OBJ := $(call object,$(QUIC_SOURCES))

# Search again if the installation is gone, for example because the user's cache was cleared.
IS_OPENSSL_GONE := $(if $(wildcard build/openssl/lib),$(shell find -L build/openssl/lib -type l))
$(if $(IS_DRY_RUN),,$(if $(IS_OPENSSL_GONE),$(shell rm -f build/openssl/wanted)))
$(call remember,build/openssl/wanted,$(OPENSSL))
build/openssl/found: build/openssl/wanted $(QUIC_DIR)/find-openssl
	$(Q)rm -f $@ && \
	CC="$(CC)" sh $(QUIC_DIR)/find-openssl build/openssl "$(call expand_home,$(OPENSSL))" && touch $@

COMPILE.$(QUIC_DIR) := $(subst $(BASE),-Ibuild/openssl/include $(BASE),$(COMPILE.chapters/17-operations))
$(QUIC_OBJ): $(B)/obj/%.o: %.c $(B)/obj/chapters/17-operations/.flags build/openssl/found | headers
	$(call say,CC    $<)
	$(Q)mkdir -p $(@D) && $(COMPILE.$(QUIC_DIR)) $(TO_OBJECT)

WITH_QUIC := $(filter-out %/quic_absent.o,$(LINKED.cairnd)) $(QUIC_OBJ)
QUIC_LIBS := -Lbuild/openssl/lib -Xlinker -rpath -Xlinker $(CURDIR)/build/openssl/lib $(OWN_LIBS.cairnd)

## build | make QUIC=1 | build cairnd with the experimental QUIC transport (OPENSSL=PREFIX: an OpenSSL 3.5 or later)
ifeq ($(QUIC),1)
LINKED.cairnd   := $(WITH_QUIC)
OWN_LIBS.cairnd := $(QUIC_LIBS)
endif

# For the tests and the benchmark, which leave $(B)/cairnd as it is. cairn starts the cairnd beside it.
.PHONY: quic-programs
quic-programs: $(B)/quic/cairnd $(B)/quic/cairn
$(if $(call needed,quic/cairnd),$(eval $(call program,quic/cairnd,$(WITH_QUIC),$(QUIC_LIBS) $(FAST_LIBS))))
$(B)/quic/cairn: $(B)/cairn
	$(Q)mkdir -p $(@D) && cp -f $< $@

## bench | make bench-quic | TCP and QUIC under packet loss, during snapshots; four minutes (ARGS=--publish)
.PHONY: bench-quic
TOOLS.bench-quic := tests/database/quic/soak-deps
bench-quic: quic-programs
	@BUILD=$(B)/quic tests/support/python -u final/bench/quic.py $(ARGS)
