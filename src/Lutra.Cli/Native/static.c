// Linked into the static program, which must not depend on the distribution that it was built on.
#include <nss.h>
#include <stddef.h>
#include <unistd.h>

// These two sources are part of glibc. Any other that nsswitch.conf names is a module for the system's own glibc, and may crash in this one.
__attribute__((constructor)) static void use_built_in_name_services(void)
{
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
}

const char *__real_X509_get_default_cert_file(void);

// The trusted CAs, unless SSL_CERT_FILE names them. OpenSSL knows only the path of the distribution that compiled it.
const char *__wrap_X509_get_default_cert_file(void)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt", // Debian, Ubuntu, Alpine, Arch
        "/etc/pki/tls/certs/ca-bundle.crt",   // Fedora, RHEL
        "/etc/ssl/ca-bundle.pem",             // SUSE
    };
    for (size_t i = 0; i < sizeof bundles / sizeof *bundles; i++)
    {
        if (access(bundles[i], R_OK) == 0)
            return bundles[i];
    }

    return __real_X509_get_default_cert_file();
}
