# `make lessons` fills in builtin-functions.md from the output of this program.
FUNCTION_LISTER := $(call object,final/docs/generator/list_functions.c) $(PRODUCT)
$(if $(call needed,docs/list_functions),$(eval $(call program,docs/list_functions,$(FUNCTION_LISTER),$(WHOLE_LIBS))))
