# Part of deps.sh: where there is apt but no root, packages are unpacked into the user's cache.
#
#   $CACHE/apt.conf, lists/   the user's own package lists
#   $ROOT                     a symbolic link to the current tree; adding packages replaces it atomically
#   $ROOT/usr/                the files of the packages
#   $ROOT/packages/NAME       marks a package as unpacked
#   $ROOT/programs/NAME       a script that starts an unpacked program with its libraries
#
# A home directory may be shared by different systems, so each has its own cache.
CACHE=${XDG_CACHE_HOME:-${HOME:-}/.cache}/cairn/$(. /etc/os-release && echo "$ID-${VERSION_ID:-unstable}")-$(uname -m)
ROOT=$CACHE/root

# Makes the rest of deps.sh find what is in the cache.
use_cache() {
    LIBRARIES=usr/lib/$($CC -print-multiarch)
    CACHE_CFLAGS="-isystem $ROOT/usr/include -isystem $ROOT/usr/include/${LIBRARIES##*/}"
    LIBRARY_DIRS=$ROOT/$LIBRARIES:$ROOT/usr/lib:$ROOT/${LIBRARIES#usr/}
    # Unlike the newer DT_RUNPATH, DT_RPATH also applies to the libraries that those libraries need.
    CACHE_LIBS="-L$ROOT/$LIBRARIES -L$ROOT/usr/lib -Xlinker --disable-new-dtags -Xlinker -rpath=$LIBRARY_DIRS"
    PATH=$ROOT/programs:$PATH
    search "$ROOT/$LIBRARIES/pkgconfig:$ROOT/usr/lib/pkgconfig:$ROOT/usr/share/pkgconfig"
    export APT_CONFIG="$CACHE/apt.conf"
}

# The named packages and their dependencies, except those that the system or the cache has in some version.
# postgresql-client-common has only wrappers, which look for psql in the system's directories.
new_packages() {
    plan=$(LC_ALL=C apt-get install --simulate --no-install-recommends "$@") || return 1
    for package in $(echo "$plan" | sed -n 's/^Inst \([^ ]*\) (.*/\1/p'); do
        [ -e "$ROOT/packages/$package" ] || [ "$package" = postgresql-client-common ] || echo "$package"
    done
}

# wrap NAME PROGRAM
wrap() {
    rm -f "programs/$1" # it may be a hard link into the current tree
    cat >"programs/$1" <<END
#!/bin/sh
export LD_LIBRARY_PATH="$LIBRARY_DIRS\${LD_LIBRARY_PATH:+:\$LD_LIBRARY_PATH}"
exec $2 "\$@"
END
    chmod +x "programs/$1"
}

# Adapts the tree in the current directory to its place in the cache.
relocate() {
    find . -name '*.pc' -type f -exec sed -i -E "s#(=|-I|-L)/usr#\1$ROOT/usr#g" {} +
    # libNAME.so links to the shared library, which the system may have had already.
    find . -name '*.so' -xtype l | while read -r link; do
        target=${LIBRARIES#usr/}/$(basename "$(readlink "$link")")
        if [ -e "$target" ]; then ln -sf "$ROOT/$target" "$link"; elif [ -e "/$target" ]; then ln -sf "/$target" "$link"; fi
    done
    for program in bin/* usr/bin/*; do
        [ ! -x "$program" ] || [ -n "$(which "${program##*/}")" ] || wrap "${program##*/}" "$ROOT/$program"
    done
    for program in usr/lib/postgresql/*/bin/* unpacked/*; do
        [ ! -x "$program" ] || wrap "${program##*/}" "$ROOT/$program"
    done
    [ ! -x usr/bin/git ] ||
        wrap git "env GIT_EXEC_PATH=$ROOT/usr/lib/git-core GIT_TEMPLATE_DIR=$ROOT/usr/share/git-core/templates $ROOT/usr/bin/git"
    modules="env PYTHONPATH=$ROOT/usr/lib/python3/dist-packages"
    wrap cairn-python3 "$modules /usr/bin/python3"
    for program in usr/bin/flake8 usr/bin/mypy; do [ ! -x $program ] || wrap "${program##*/}" "$modules $ROOT/$program"; done
    [ ! -x usr/bin/dot ] || [ ! -d "$LIBRARIES/graphviz" ] || configure_dot
}

# Graphviz finds its plugins in a list that `dot -c` writes; the package would run that when it is installed.
configure_dot() {
    rm -f "$LIBRARIES"/graphviz/config* # as in wrap
    GVBINDIR=$PWD/$LIBRARIES/graphviz LD_LIBRARY_PATH=$PWD/$LIBRARIES:$PWD/usr/lib:$PWD/${LIBRARIES#usr/} usr/bin/dot -c
    wrap dot "env GVBINDIR=$ROOT/$LIBRARIES/graphviz FONTCONFIG_PATH=$ROOT/etc/fonts XDG_DATA_HOME=$ROOT/usr/share $ROOT/usr/bin/dot"
}

# Adds what the lines on standard input name to a copy of the tree, and then switches to that copy.
extend_tree() (
    wanted=$(installable)
    cd "$CACHE"
    current=$(readlink root || true)
    for stale in tree.* root.new; do [ "$stale" = "$current" ] || rm -rf "$stale"; done
    tree=$(mktemp -d tree.XXXXXX)
    [ -z "$current" ] || cp -al "$current/." "$tree" 2>/dev/null || cp -a --remove-destination "$current/." "$tree"
    cd "$tree"
    mkdir -p packages programs
    # shellcheck disable=SC2046
    names=$(new_packages $(echo "$wanted" | grep -v '^unpack:' | packages_for apt-get))
    # shellcheck disable=SC2086
    [ -z "$names" ] || apt-get download -qq $names
    for name in $names; do
        dpkg-deb -x "$name"_*.deb .
        rm "$name"_*.deb
        touch "packages/$name"
    done
    UNPACKED=$PWD/unpacked
    echo "$wanted" | sed -n 's/^unpack://p' | while read -r program package; do unpack "$program" "$package"; done
    relocate
    cd ..
    ln -s "$tree" root.new
    mv -T root.new root
    [ -z "$current" ] || rm -rf "$current"
)

# The C library, binutils, Python and MkDocs work only where apt installs them.
fits_cache() { ! echo "$wanted" | grep -Eq '^(tool:(nm|python3|mkdocs) |header:stdio\.h |theme:)'; }

# Unpacks what the lines of $wanted name.
fill_cache() {
    fits_flags "$CACHE" || refuse_path "$CACHE"
    echo "installing without root, into $CACHE"
    mkdir -p "$CACHE/lists/partial" "$CACHE/archives/partial"
    use_cache
    {
        flock 9
        printf 'Dir::State::Lists "%s";\nDir::Cache "%s";\n' "$CACHE/lists" "$CACHE" >"$APT_CONFIG"
        update_lists
        echo "$wanted" | extend_tree
    } 9>"$CACHE/lock"
    ! echo "$wanted" | grep -Eq '^tool:(psql|etcdctl|gdb|patch) ' ||
        echo "To use these programs in your own shell: export PATH=$ROOT/programs:\$PATH"
}

# For build/deps.mk. The Makefile installs again when a file of DEPS_CACHE is gone.
cache_variables() {
    echo "DEPS_CACHE := $(find "$ROOT/packages/" -type f | tr '\n' ' ' | sed 's/ $//')"
    echo "CACHE_ROOT := $ROOT"
    echo "CACHE_LIBS := $CACHE_LIBS"
    [ ! -e "$ROOT/packages/tzdata" ] || echo "ZONES_DIRECTORY := $ROOT/usr/share/zoneinfo"
}
