// Linked into the native program that uses the system's OpenSSL.
//
// .NET loads OpenSSL at its first use, through one of two functions. If there is none, it aborts or throws from wherever that was.
// Commands that never use OpenSSL run without it.
#include <stdio.h>
#include <unistd.h>

int __real_CryptoNative_OpenSslAvailable(void);
int __real_CryptoNative_EnsureOpenSslInitialized(void);

int __wrap_CryptoNative_OpenSslAvailable(void)
{
    if (__real_CryptoNative_OpenSslAvailable())
        return 1;

    fputs("lutra: OpenSSL (libssl.so.3) is not installed. Install it (libssl3 on Debian and Ubuntu), "
          "or use the static program, whose file name ends in -static.\n", stderr);
    _exit(1);
}

int __wrap_CryptoNative_EnsureOpenSslInitialized(void)
{
    __wrap_CryptoNative_OpenSslAvailable();
    return __real_CryptoNative_EnsureOpenSslInitialized();
}
