# The client library.

# libcairn exports only what cairn.h declares. Its number changes with any incompatible change there.
DARWIN        := $(filter Darwin,$(MACHINE))
LIBCAIRN      := $(if $(DARWIN),libcairn.1.dylib,libcairn.so.1)
LIBCAIRN_LINK := $(if $(DARWIN),libcairn.dylib,libcairn.so)
LIBCAIRN_NAME := $(if $(DARWIN),-install_name @rpath/,-z defs -Xlinker -soname=)$(LIBCAIRN)
LIBCAIRN_SRC  := $(wildcard final/client/*.c) \
                 $(patsubst %,lib/base/%.c,arena budget buf codec mem message prng slice status) \
                 $(patsubst %,chapters/03-rpc/src/%.c,redirect retry) \
                 $(patsubst %,chapters/16-etcd/src/transport/%.c,base64 grpc_client grpc_wire) \
                 $(patsubst %,chapters/17-operations/src/security/%.c,tls_context tls_session) \
                 $(patsubst %,build/gen/16-etcd/%.pb-c.c,etcd_mvcc etcd_rpc)
LIBCAIRN_OBJ  := $(LIBCAIRN_SRC:%.c=$(B)/pic/%.o)

# It is built with the programs, so that `sudo make install` has nothing left to compile.
programs: $(if $(VARIANT),,$(if $(wildcard final/client/cairn.h),$(B)/$(LIBCAIRN)))

$(B)/$(LIBCAIRN): $(LIBCAIRN_OBJ)
	$(call say,LINK  $@)
	$(Q)$(CC) $(OPTIMIZE) $(LDFLAGS) -shared $(LIBCAIRN_NAME) -o $@.tmp $^ $(CACHE_LIBS) \
	$$($(DEPS) pkg-config --libs libcrypto libnghttp2 libprotobuf-c libssl libxxhash) -pthread \
	&& mv $@.tmp $@
	$(said)
$(B)/pic/%.o: %.c $(B)/obj/final/.flags | $(call upto,GEN_H,$(TOP))
	$(call say,CC    $<)
	$(Q)mkdir -p $(@D) && $(COMPILE.final) -w -fPIC -fvisibility=hidden $(TO_OBJECT)
include $(wildcard $(LIBCAIRN_OBJ:.o=.d))
