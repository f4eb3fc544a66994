#!/bin/sh
# Finds, installs and describes what Cairn is built with. POSIX sh: it must run where nothing is.
#
#   deps.sh cc [install]      prints the compiler for a user who has not set CC; it may install one first
#   deps.sh compiler          prints why $CC cannot build Cairn, or nothing if it can
#   deps.sh install FILE...   installs what is missing with the machine's package manager, or see deps_cache.sh
#   deps.sh make FILE...      prints PKG_CFLAGS.<dir>, PKG_LIBS.<dir>, ROCKSDB_STATIC and QUICK_LINKER for the Makefile
#   deps.sh packages MANAGER FILE...   prints the packages under the names of apt-get, dnf, pacman or brew
#   deps.sh pkg-config ARGUMENT...     pkg-config, with the directories that the build searches
#   deps.sh path              prints $PATH, with the programs of the user's cache
#   deps.sh doctor FILE...    says what is there and how fast the machine is
#
# A line of a deps file: what to look for, then the Debian packages that provide it.
#   rocksdb>=7.5 librocksdb-dev            a pkg-config name, optionally with a minimum version
#   tool:protoc protobuf-compiler          a program
#   llvm:clang clang-22                    a program of LLVM 22: clang-22, or a clang that is new enough
#   unpack:etcd etcd-server                a program of a package that would start a server (see unpack, below)
#   header:stdio.h libc6-dev               a header that has no pkg-config file
#   library:lzma liblzma-dev               a library that has none: <NAME.h> or <libNAME.h>, and -lNAME
#   file:/usr/share/zoneinfo tzdata        a file or a directory
#   python:psycopg2 python3-psycopg2       a module of the system's Python
#   theme:material mkdocs-material         a theme that mkdocs knows
set -eu
command=$1
shift

# is_new_enough COMMAND. Like $CC, the command may have several words, so it is never quoted.
is_new_enough() { printf '#if __clang_major__ < 22 && __GNUC__ < 16\n#error\n#endif\n' | $1 -E - >/dev/null 2>&1; }

default_compiler() {
    for name in cc gcc-16 clang-22 clang; do
        if is_new_enough $name; then echo $name; return; fi
    done
    return 1
}

if [ "$command" = cc ] && default_compiler; then exit; fi
CC=${CC:-$(default_compiler || echo cc)}

if [ "$command" = compiler ]; then
    is_new_enough "$CC" && exit
    found=$($CC --version 2>/dev/null | sed q)
    echo "Cairn needs GCC 16 or Clang 22, or newer, but $CC is ${found:-not installed}." \
        "Install one and set CC to it, as in: export CC=gcc-16"
    exit
fi

fits_flags() { case $1 in *[!A-Za-z0-9/._@+-]*) return 1 ;; esac; }
refuse_path() {
    echo "make deps: compiler flags cannot name $1. Set XDG_CACHE_HOME to a path without spaces or special characters." >&2
    exit 1
}

UNPACKED=$(cd "$(dirname "$0")/../.." && pwd)/build/unpacked # tests/support/python puts it on the PATH
LLHTTP=/usr/local/lib/cairn/llhttp                           # see build_llhttp
[ -d $LLHTTP ] || [ "$(id -u)" -eq 0 ] || LLHTTP=${HOME:-}/.local/lib/cairn/llhttp
fits_flags "$LLHTTP" || [ -z "${XDG_CACHE_HOME:-}" ] || LLHTTP=$XDG_CACHE_HOME/cairn/llhttp
LLHTTP=${CAIRN_LLHTTP_DIR:-$LLHTTP}

# Without sudo, dnf and pacman can install nothing for an ordinary user.
manager() {
    for name in apt-get $([ "$(id -u)" -eq 0 ] || command -v sudo >/dev/null || echo brew) dnf pacman brew; do
        if command -v $name >/dev/null 2>&1; then echo $name; return; fi
    done
}

search() { export PKG_CONFIG_PATH="${PKG_CONFIG_PATH:+$PKG_CONFIG_PATH:}$1"; }

CACHE_CFLAGS='' CACHE_LIBS='' ROOT=''
# shellcheck source=lib/make/deps_cache.sh
if [ "$(id -u)" -ne 0 ] && [ "$(manager)" = apt-get ]; then . "$(dirname "$0")/deps_cache.sh"; fi
if [ "$command" = path ]; then
    case :$PATH: in *":$ROOT/programs:"*) echo "$PATH" ;; *) echo "${ROOT:+$ROOT/programs:}$PATH" ;; esac
    exit
fi
[ ! -d "$ROOT" ] || use_cache

# Apple's compiler does not search Homebrew's prefix, and keg-only packages are not even linked into it.
BREW_CFLAGS='' BREW_PATH=''
if [ "$(manager)" = brew ]; then
    prefix=$(brew --prefix)
    for directory in opt/icu4c/lib opt/libxcrypt/lib opt/libedit/lib opt/openssl@3/lib lib; do search "$prefix/$directory/pkgconfig"; done
    BREW_CFLAGS="-idirafter $prefix/include" # after those of keg-only packages
    BREW_PATH=$prefix/opt/libpq/bin:$prefix/opt/llvm/bin:$prefix/opt/postgresql/bin
    PATH=$PATH:$BREW_PATH
fi
pkg-config --exists libllhttp 2>/dev/null || search "$LLHTTP"

lines() { [ $# -eq 0 ] || sed -e 's/#.*//' -e '/^[[:space:]]*$/d' "$@" | awk '!seen[$1]++'; }

present() {
    case $1 in
    tool:gdb) command -v gdb || [ "$(uname)" = Darwin ] ;; # which has lldb, and no gdb to install
    tool:strace) command -v strace || [ "$(uname)" != Linux ] ;;
    header:jemalloc/*) [ "$(uname)" != Linux ] || echo '#include <jemalloc/jemalloc.h>' | $CC $CACHE_CFLAGS -E - ;; # used on Linux only
    llvm:*) command -v "${1#llvm:}-22" || "${1#llvm:}" --version | awk -F 'version ' '$2 + 0 >= 22' | grep . ;;
    tool:libfuzzer) echo 'int LLVMFuzzerTestOneInput(void) { return 0; }' |
        "$(command -v clang-22 || echo clang)" -fsanitize=fuzzer,address -x c - -o /dev/null ;;
    tool:postgres) command -v postgres || ls /usr/lib/postgresql/*/bin/postgres ;;
    unpack:*) PATH=$UNPACKED:$PATH "${1#unpack:}" --version ;; # Debian has a pgbench that only looks for the real one
    tool:psql) psql --version ;; # likewise
    tool:dot) echo 'graph {}' | dot -Tsvg ;; # these may be there and lack their plugins or modules
    tool:flake8 | tool:mypy) "${1#tool:}" --version ;;
    tool:*) command -v "${1#tool:}" ;;
    header:*) printf '#include <%s>\n' "${1#header:}" | $CC $BREW_CFLAGS $CACHE_CFLAGS -E - ;;
    library:*) present "header:${1#library:}.h" || present "header:lib${1#library:}.h" ;;
    file:*) [ -e "${1#file:}" ] || [ -e "$ROOT${1#file:}" ] ;;
    python:*) /usr/bin/python3 -c "import ${1#python:}" || python3 -c "import ${1#python:}" || cairn-python3 -c "import ${1#python:}" ;;
    theme:*) [ -d "/usr/share/mkdocs/themes/${1#theme:}" ] || python3 -c "import ${1#theme:}" ;;
    *'>='*) pkg-config --atleast-version="${1#*>=}" "${1%>=*}" ;;
    *) pkg-config --exists "$1" ;;
    esac >/dev/null 2>&1
}

# "thing package..." for each line whose thing is missing
missing() { lines "$@" | while read -r thing packages; do present "$thing" || echo "$thing $packages"; done; }

# The name under which another package manager knows a Debian package.
translate() {
    case $1:$2 in
    apt-get:*) echo "$2" ;;
    brew:binutils | brew:libc6-dev | pacman:libc6-dev) ;;
    dnf:libc6-dev) echo glibc-devel ;;
    dnf:pkg-config) echo pkgconf-pkg-config ;;
    *:pkg-config) echo pkgconf ;;
    dnf:libuv1-dev) echo libuv-devel ;;
    dnf:liblz4-dev) echo lz4-devel ;;
    dnf:libxxhash-dev) echo xxhash-devel ;;
    pacman:libxxhash-dev | brew:libxxhash-dev) echo xxhash ;;
    pacman:protobuf-compiler | brew:protobuf-compiler) echo protobuf ;;
    dnf:protobuf-c-compiler) echo protobuf-c-compiler ;;
    dnf:libprotobuf-c-dev) echo protobuf-c-devel ;;
    *:protobuf-c-compiler | *:libprotobuf-c-dev) echo protobuf-c ;;
    dnf:libssl-dev) echo openssl-devel ;;
    pacman:libssl-dev) echo openssl ;;
    brew:libssl-dev | brew:openssl) echo openssl@3 ;;
    dnf:fonts-dejavu-core) echo dejavu-sans-fonts dejavu-sans-mono-fonts ;;
    pacman:fonts-dejavu-core) echo ttf-dejavu ;;
    brew:fonts-dejavu-core) echo font-dejavu ;;
    dnf:fonts-crosextra-caladea | pacman:fonts-crosextra-caladea | brew:fonts-crosextra-caladea) ;; # the book has others
    brew:systemd | brew:python3-yaml | brew:debootstrap) ;;
    brew:patch | brew:procps | brew:strace | brew:sudo | brew:tzdata | brew:gdb) ;; # macOS has them, or does without
    *:prometheus-postgres-exporter | *:wamerican-huge) ;; # only campaigns need them
    dnf:python3-yaml) echo python3-pyyaml ;;
    dnf:redis-*) echo valkey-compat-redis ;;
    pacman:redis-*) echo valkey ;;
    brew:redis-*) echo redis ;;
    *:xz-utils) echo xz ;;
    dnf:dpkg-dev) echo dpkg-dev ;;
    dnf:chromium-driver) echo chromedriver ;;
    *:chromium-driver | brew:chromium) ;; # part of Arch's chromium; on a Mac, install both yourself
    dnf:python3-etcd3) echo python3-etcd3 ;;
    *:python3-etcd3) ;; # pip has it
    pacman:python3) echo python ;;
    pacman:python3-*) echo "python-${2#python3-}" ;;
    brew:python3-psycopg2 | brew:python3-asyncpg | brew:python3-sqlalchemy) ;; # no formula: pip has them
    brew:python3-*) echo "${2#python3-}" ;;
    brew:postgresql-client) echo libpq ;;
    *:postgresql-client) echo postgresql ;;
    dnf:postgresql) echo postgresql-contrib postgresql-server ;;
    dnf:libclang-rt-22-dev | pacman:libclang-rt-22-dev) echo compiler-rt ;;
    brew:libclang-rt-22-dev) echo llvm ;;
    dnf:clang-22 | pacman:clang*) echo clang ;;
    dnf:clang*) echo clang-tools-extra ;;
    brew:clang*) echo llvm ;;
    dnf:libjemalloc-dev) echo jemalloc-devel ;;
    dnf:librocksdb-dev) echo rocksdb-devel ;;
    dnf:libpcre2-dev) echo pcre2-devel ;;
    dnf:iproute2) echo iproute ;;
    brew:iproute2 | brew:nftables) ;;
    dnf:procps | pacman:procps) echo procps-ng ;;
    dnf:libcrypt-dev) echo libxcrypt-devel ;;
    pacman:libcrypt-dev | brew:libcrypt-dev) echo libxcrypt ;;
    dnf:libicu-dev) echo libicu-devel ;;
    brew:libicu-dev) echo icu4c ;;
    dnf:locales) echo glibc-locale-source ;;
    pacman:locales | brew:locales) ;;
    dnf:libidn-dev) echo libidn-devel ;;
    pacman:libidn-dev | brew:libidn-dev) echo libidn ;;
    dnf:libutf8proc-dev) echo utf8proc-devel ;;
    pacman:libutf8proc-dev) echo libutf8proc ;;
    pacman:libedit-dev | brew:libedit-dev) echo libedit ;;
    pacman:libnghttp2-dev | brew:libnghttp2-dev) echo libnghttp2 ;;
    dnf:libjansson-dev) echo jansson-devel ;;
    dnf:libllhttp-dev) echo llhttp-devel ;;
    *:etcd-client | *:etcd-server) echo etcd ;;
    dnf:flake8 | dnf:mypy) echo "python3-$2" ;;
    pacman:flake8) echo python-flake8 ;;
    *:libuv1-dev) echo libuv ;;
    dnf:*-dev) echo "${2%-dev}-devel" ;;
    *:lib*-dev) p=${2#lib}; echo "${p%-dev}" ;;
    *:*-dev) echo "${2%-dev}" ;;
    *) echo "$2" ;;
    esac
}

# The packages of the lines on standard input, as the manager $1 names them.
packages_for() { while read -r _ names; do for n in $names; do translate "$1" "$n"; done; done | sort -u | tr '\n' ' '; }

# Fails if one of the missing libraries on standard input is too old and installing cannot help. apt knows
# that beforehand; elsewhere it is the installed version that tells.
refuse_old_versions() {
    grep '>=' | while read -r thing package _; do
        name=${thing%>=*} needed=${thing#*>=}
        found=$(LC_ALL=C apt-cache policy "$package" 2>/dev/null | sed -n 's/^ *Candidate: \([0-9]*:\)*\([0-9][0-9.]*\).*/\2/p')
        [ -n "$found" ] || found=$(pkg-config --modversion "$name" 2>/dev/null) || continue
        [ "$(printf '%s\n' "$found" "$needed" | sort -V | head -n 1)" != "$needed" ] || continue
        echo "make deps: Cairn needs $name $needed or newer, but this system has $found." >&2
        echo "Use a newer system or the container in .devcontainer/, or point PKG_CONFIG_PATH at a newer $name." >&2
        exit 1
    done
}

# In these versions, a read error during compaction can lose data (final/docs/install.md).
refuse_unsafe_rocksdb() {
    [ "${ALLOW_UNSAFE_ROCKSDB:-}" != 1 ] && lines "$@" | grep -q '^rocksdb' || return 0
    found=$(pkg-config --modversion rocksdb)
    case $found in
    8.[12].* | 8.3.[0-2] | 8.4.[0-3] | 8.5.[01] | 8.6.[0-2])
        echo "make deps: RocksDB $found can lose data; see final/docs/install.md." >&2
        echo "Point PKG_CONFIG_PATH at 8.8 or newer. If the data does not matter, set ALLOW_UNSAFE_ROCKSDB=1." >&2
        exit 1 ;;
    esac
}

# Debian's "postgresql" is empty and depends on postgresql-15 or the like. Other names stay as they are.
real_package() { LC_ALL=C apt-cache depends "$1" 2>/dev/null | sed -n "s/^ *Depends: \($1-[0-9][0-9]*\)$/\1/p" | grep . || echo "$1"; }

# download PACKAGE: unpacks its files into files/, without installing it or what it depends on.
download() { apt-get download -qq -o APT::Sandbox::User="$(id -un)" "$1" && dpkg-deb -x ./*.deb files; }

# unpack PROGRAM PACKAGE: apt starts and enables the servers that it installs, which the other managers do not. So
# such a package is only downloaded, and the one program is taken from it.
unpack() (
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    cd "$scratch" && download "$(real_package "$2")" || exit 1
    program=$(find files -path "*/bin/$1")
    mkdir -p "$UNPACKED"
    # redis-server is a link to a program of redis-tools.
    if [ -L "$program" ]; then ln -sf "/usr/bin/$(readlink "$program")" "$UNPACKED/$1"; else cp "$program" "$UNPACKED/$1"; fi
)

# Debian 12 and Ubuntu 24.04 have no libllhttp-dev, but their package node-llhttp has the library's C files. They are
# compiled into a directory that only Cairn searches, and that outlasts `make clean`; that needs no root. Before
# version 9, a chunk that is longer than its size is accepted unless LLHTTP_STRICT_MODE is set.
build_llhttp() (
    scratch=$(mktemp -d)
    trap 'rm -rf "$scratch"' EXIT
    cd "$scratch" || exit 1
    if ! files=$(dpkg -L node-llhttp 2>/dev/null); then download node-llhttp && files=$(find files) || exit 1; fi
    for name in llhttp.h llhttp.c api.c http.c copyright; do cp "$(echo "$files" | grep "/$name$" | head -n 1)" . || exit 1; done
    $CC -O2 -fPIC -w -I. -DLLHTTP_STRICT_MODE=1 -c llhttp.c api.c http.c && ar rcs libllhttp.a ./*.o || exit 1
    version=$(awk '/^#define LLHTTP_VERSION_/ { printf "%s%s", dot, $3; dot = "." }' llhttp.h)
    printf '%s\n' "copyright=$LLHTTP/copyright" "Name: libllhttp" "Description: built from node-llhttp" "Version: $version" \
        "Cflags: -I$LLHTTP" "Libs: $LLHTTP/libllhttp.a" >libllhttp.pc
    env install -d -m 755 "$LLHTTP" && env install -m 644 llhttp.h libllhttp.a copyright libllhttp.pc "$LLHTTP"
)

apt_has() { LC_ALL=C apt-cache policy "$1" 2>/dev/null | grep -q 'Candidate: [0-9]'; }

# The lines on standard input, without that of llhttp if apt has no package for it.
installable() { if [ "$(manager)" = apt-get ] && ! apt_has libllhttp-dev; then sed '/^libllhttp /d'; else sed ''; fi; }

# PostgreSQL's server is too large to unpack: it is installed, but without the cluster that its service would start.
NO_CLUSTER=/etc/postgresql-common/createcluster.d/cairn.conf

# Installs what the lines on standard input name.
apt_install() (
    wanted=$(installable)
    packages=''
    for package in $(echo "$wanted" | grep -v '^unpack:' | packages_for apt-get); do
        if [ "$package" = postgresql ]; then
            package=$(real_package postgresql)
            trap '$sudo rm -f $NO_CLUSTER' EXIT
            trap 'exit 1' INT TERM HUP
            $sudo mkdir -p "$(dirname $NO_CLUSTER)"
            echo 'create_main_cluster = false' | $sudo tee $NO_CLUSTER >/dev/null || exit 1
        fi
        packages="$packages $package"
    done
    # shellcheck disable=SC2086
    [ -z "$packages" ] || $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $packages
    echo "$wanted" | sed -n 's/^unpack://p' | while read -r program package; do unpack "$program" "$package"; done
)

# install_each COMMAND...: these managers install nothing if one name is unknown, so each is then tried alone.
# shellcheck disable=SC2086
install_each() { [ -z "$packages" ] || "$@" $packages >&2 || for package in $packages; do "$@" "$package" >&2 || true; done; }

# quietly COMMAND...: shows only its warnings, or everything if it fails or V is set. (Homebrew may ask questions.)
quietly() {
    [ -z "${V:-}" ] || { "$@" >&2 || true; return; }
    if said=$("$@" 2>&1) && ! echo "$said" | grep -Eqi '^(E:|error)'; then said=$(echo "$said" | grep -Ei '^(W:|warning)' || true); fi
    [ -z "$said" ] || echo "$said" >&2
}

# Ends with the command that installs what the lines of $wanted name.
ask_administrator() {
    packages=$(echo "$wanted" | installable | packages_for "$(manager)")
    case $(manager) in
    apt-get) how='apt-get update && apt-get install --no-install-recommends' ;;
    dnf) how='dnf install' ;;
    pacman) how='pacman -Syu --needed' ;;
    *) echo "make deps: there is no known package manager; please install: $packages" >&2; exit 1 ;;
    esac
    printf 'make deps: this needs root. Ask an administrator to run:\n\n    %s\n\n' "$how ${packages% }" >&2
    exit 1
}

# Asks for a password at most once. Where the cache will do, it asks only the members of an administrators' group,
# and not again once the cache is in use.
may_sudo() {
    command -v sudo >/dev/null || return 1
    if [ -n "$ROOT" ] && fits_cache; then
        [ ! -d "$ROOT" ] || return 1
        id -Gn | grep -Eq '(^| )(sudo|admin|wheel)( |$)' || { sudo -n true 2>/dev/null; return; }
    fi
    sudo true
}

update_lists() {
    $sudo apt-get update -qq || echo "make deps: apt-get update failed, trying with the lists that are here" >&2
    echo "$wanted" | refuse_old_versions # a new machine had no package lists until now
}

# Installs what the lines of $wanted name.
install_packages() {
    manager=$(manager)
    echo "$wanted" | refuse_old_versions
    [ -n "$manager" ] || ask_administrator
    packages=$(echo "$wanted" | installable | packages_for "$manager")
    echo "installing $packages..."
    sudo=
    if [ "$(id -u)" -ne 0 ] && [ "$manager" != brew ]; then
        if may_sudo; then sudo=sudo; elif [ -n "$ROOT" ] && fits_cache; then fill_cache; return; else ask_administrator; fi
    fi
    # shellcheck disable=SC2086
    # Whether it worked is seen below, by looking again.
    case $manager in
    apt-get)
        update_lists
        echo "$wanted" | quietly apt_install ;;
    dnf) quietly install_each $sudo dnf install -y -q ;;
    pacman) quietly install_each $sudo pacman -S --needed --noconfirm ;;
    brew) install_each brew install -q ;;
    esac
    hash -r 2>/dev/null || true
}

install() {
    wanted=$(missing "$@")
    [ -n "$wanted" ] || return 0
    # Until apt has package lists, it is not known whether llhttp has to be compiled.
    if [ -n "$(echo "$wanted" | installable)" ] || ! apt_has node-llhttp; then install_packages; fi
    still=$(missing "$@")
    if [ "$still" != "$(echo "$still" | installable)" ]; then
        case $LLHTTP in *[[:space:]]*) refuse_path "$LLHTTP" ;; esac
        echo "compiling llhttp into $LLHTTP" && quietly build_llhttp
    fi
    still=$(missing "$@")
    echo "$still" | refuse_old_versions
    [ -z "$still" ] || [ ! -d "$ROOT" ] || { wanted=$still && ask_administrator; }
    [ -z "$still" ] || { printf 'make deps: still missing after the installation:\n%s\n' "$still" >&2; exit 1; }
}

# Debian 12 and 13 offer only Clang, whose sanitizers, which the grader needs, are a package of their own. With the C
# library among the wanted packages, nothing is unpacked into the user's cache, where a compiler would not work.
install_compiler() {
    case $(manager) in '' | brew) return ;; esac
    packages='clang-22 libclang-rt-22-dev'
    ! apt_has gcc-16 || packages=gcc-16
    wanted=$(printf '%s\n' "tool:cc $packages" 'header:stdio.h libc6-dev')
    install_packages
    default_compiler >/dev/null || cat <<'END'
make deps: this system's packages have no such compiler. With micromamba, conda-forge has one:

    micromamba create -y -p ~/gcc-16 -c conda-forge gcc=16 && export CC="$HOME/gcc-16/bin/gcc --sysroot=/"

END
}

# Whether one of the packages of a deps file is in the user's cache.
is_cached() {
    [ -d "$ROOT" ] || return 1
    for package in $(lines "$1" | packages_for apt-get); do [ ! -e "$ROOT/packages/$package" ] || return 0; done
    return 1
}

# pkg-config's -I becomes -isystem: our warnings are for our code.
variables() {
    echo "# Written by lib/make/deps.sh from the deps files."
    echo "INSTALLED_DEPS := $*"
    for file in "$@"; do
        key=$(basename "$(dirname "$file")")
        names=$(lines "$file" | awk '$1 !~ /:/ { sub(/>=.*/, "", $1); print $1 }')
        lines "$file" | sed -n "s/^library:\([^ ]*\).*/PKG_LIBS.$key += -l\1/p"
        ! is_cached "$file" || printf '%s\n' "PKG_CFLAGS.$key += $CACHE_CFLAGS" "PKG_LIBS.$key += $CACHE_LIBS"
        [ -n "$names" ] || continue
        # shellcheck disable=SC2086
        echo "PKG_CFLAGS.$key += $(pkg-config --cflags $names | sed 's/-I/-isystem /g')"
        # shellcheck disable=SC2086
        echo "PKG_LIBS.$key += $(pkg-config --libs $names)"
    done
    [ -z "$BREW_CFLAGS" ] || printf '%s\n' "PKG_CFLAGS.lib += $BREW_CFLAGS" "export PATH := \$(PATH):$BREW_PATH" \
        "export PKG_CONFIG_PATH := $PKG_CONFIG_PATH"
    # iconv is in the C library, unless the header is that of libiconv, as on macOS and with conda-forge.
    # shellcheck disable=SC2046
    if [ "$(uname)" = Darwin ] ||
        echo '#include <iconv.h>' | $CC $(pkg-config --silence-errors --cflags libutf8proc) -E - | grep -q libiconv_open; then
        echo "PKG_LIBS.12-values += -liconv"
    fi
    ! lines "$@" | grep -q '^rocksdb' || rocksdb_variables
    [ ! -d "$ROOT" ] || cache_variables
    echo "QUICK_LINKER := $(quick_linker)"
}

rocksdb_variables() {
    echo "ROCKSDB_STATIC := $(static_rocksdb)"
    # The library's headers give their version only to C++.
    [ "$(pkg-config --modversion rocksdb)" != 8.10.0 ] || echo "PKG_CFLAGS.02-engines += -DROCKSDB_8_10_0"
    # A library that was built with jemalloc crashes in a program whose malloc is another: it would get operator new from
    # jemalloc, and malloc_usable_size from the C library.
    ! ldd "$(pkg-config --variable=libdir rocksdb)/librocksdb.so" 2>/dev/null | grep -q libjemalloc ||
        echo "PKG_LIBS.02-engines += -ljemalloc"
}

# Hundreds of suites are linked, and linked again with a learner's files. These linkers take a third of GNU ld's time.
quick_linker() {
    [ "$(uname)" = Linux ] || return 0
    program=$(mktemp)
    for linker in lld mold gold; do
        if echo 'int main(void) { return 0; }' | $CC -fuse-ld=$linker -x c - -o "$program" >/dev/null 2>&1; then
            echo "-fuse-ld=$linker"
            break
        fi
    done
    rm -f "$program"
}

# RocksDB's archive and what it needs; nothing where that does not link, and the shared library serves. What is
# local to a thread (RocksDB counts at every step) costs a call in a shared library, and nothing in a program.
static_rocksdb() {
    archive=$(pkg-config --variable=libdir rocksdb 2>/dev/null || true)/librocksdb.a
    libs="$archive -lsnappy -lbz2 -lz -llz4 -lzstd -lstdc++"
    program=$(mktemp)
    # shellcheck disable=SC2086
    if echo 'int rocksdb_open(void); int main(void) { return rocksdb_open(); }' |
        $CC -x c - -x none -o "$program" -pthread $CACHE_LIBS $libs -lm -ldl >/dev/null 2>&1; then echo "$libs"; fi
    rm -f "$program"
}

version() { command -v "$1" >/dev/null 2>&1 && printf '  %-22s %s\n' "$1" "$("$@" 2>&1 | head -1)" || printf '  %-22s missing\n' "$1"; }

doctor() {
    echo "Tools"
    printf '  %-22s %s\n' "$CC" "$($CC --version 2>/dev/null | sed q | grep . || echo missing)"
    for tool in make python3 node git psql; do version "$tool" --version; done
    sh "$0" compiler
    echo "Dependencies"
    lines "$@" | while read -r thing packages; do
        if ! present "$thing"; then printf '  %-22s MISSING (%s)\n' "$thing" "$packages"; continue; fi
        case $thing in *:*) found=found ;; *) found=$(pkg-config --modversion "${thing%>=*}") ;; esac
        printf '  %-22s %s\n' "$thing" "$found"
    done
    echo "Machine"
    printf '  %-22s %s\n' system "$(uname -sr)" cores "$(getconf _NPROCESSORS_ONLN)"
    python3 - <<'PY' || printf '  %-22s %s\n' fdatasync "not measured (no python3)"
import os, tempfile, time
sync = getattr(os, "fdatasync", os.fsync)
with tempfile.NamedTemporaryFile(dir=".") as f:
    f.write(bytes(4096 * 4096)); f.flush(); os.fsync(f.fileno())
    start, count = time.monotonic(), 0
    while time.monotonic() < start + 1:
        os.pwrite(f.fileno(), b"x" * 4096, count % 4096 * 4096); sync(f.fileno()); count += 1
print("  %-22s %d per second (4 KiB each, written before, in this directory)" % ("fdatasync", count))
PY
}

case $command in
cc) [ $# -eq 0 ] || (install_compiler >&2) || true; default_compiler || echo cc ;;
install) install "$@"; refuse_unsafe_rocksdb "$@" ;;
make) variables "$@" ;;
packages) manager=$1; shift; lines "$@" | packages_for "$manager"; echo ;;
pkg-config) pkg-config "$@" ;;
doctor) doctor "$@" ;;
*) echo "deps.sh: cc, compiler, install, make, packages, pkg-config, path or doctor" >&2; exit 2 ;;
esac
