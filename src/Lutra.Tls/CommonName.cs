using System.Security.Cryptography.X509Certificates;

namespace Lutra.Tls;

/// <summary>Reads the common name of a certificate's subject, which identifies its holder.</summary>
internal static class CommonName
{
    private const string Id = "2.5.4.3";

    /// <summary>
    /// Returns null if there is none. .NET's simple name falls back to an alternative name, such as a host or an e-mail address, which must
    /// not authenticate a user. Of several common names the last counts, as in Go; one in a multi-valued component does not count.
    /// </summary>
    public static string? Of(X509Certificate2 certificate)
    {
        string? name = null;
        foreach (var part in certificate.SubjectName.EnumerateRelativeDistinguishedNames(reversed: false))
        {
            if (!part.HasMultipleElements && part.GetSingleElementType().Value == Id)
                name = part.GetSingleElementValue();
        }

        return name is { Length: > 0 } ? name : null;
    }
}
