using static Lutra.Keyspace.Model.AccountRules;

namespace Lutra.Keyspace.Model;

/// <summary>
/// What makes an issuer valid, in commands and in the tables. URLs are checked before they are proposed, because runtimes may parse
/// them differently.
/// </summary>
internal static class IssuerRules
{
    public static Refusal? Check(Issuer issuer) => FaultOf(issuer) is { } fault ? Invalid($"Issuer {issuer.Name}: {fault}.") : null;

    private static string? FaultOf(Issuer issuer)
    {
        if (!IsName(issuer.Name) || !issuer.Name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.'))
            return "its name must consist of letters, digits, '-', '_' and '.'";
        if (!issuer.Settings.Fields().OfType<string>().Concat(issuer.Bindings.Select(binding => binding.Value)).All(IsName))
            return $"its settings, subjects and groups must have 1 to {KeyspaceLimits.AuthNameBytesMax} bytes";
        if (issuer.Bindings.Length > KeyspaceLimits.BindingsOfIssuerMax)
            return $"it can have at most {KeyspaceLimits.BindingsOfIssuerMax} bindings";
        if (issuer.Bindings.Any(binding => binding.Kind > BindingKind.Group || !AreRoles(binding.Roles)))
            return $"a binding needs a subject or a group, and at most {KeyspaceLimits.RolesOfUserMax} names of roles";
        if (issuer.Bindings.DistinctBy(binding => (binding.Kind, binding.Value)).Count() < issuer.Bindings.Length)
            return "it has a binding twice";
        return issuer.Settings switch
        {
            { IsSpiffe: true } => FaultOfTrustDomain(issuer),
            { Audience: null } => "it needs an audience, or tokens for other services would be accepted",
            { KeysFile: not null } and not { KeysUrl: null, CaFile: null, TokenFile: null } =>
                "keys_file excludes keys_url, ca_file and token_file",
            _ => null,
        };
    }

    private static string? FaultOfTrustDomain(Issuer issuer)
    {
        var url = issuer.Settings.Url;
        var domain = url[IssuerSettings.SpiffeScheme.Length..];
        if (issuer.Settings != new IssuerSettings(url) || domain.Length == 0 || domain.Contains('/', StringComparison.Ordinal))
            return "a SPIFFE trust domain has only the url spiffe://DOMAIN, without a path";
        return issuer.Bindings.All(each => each.Kind != BindingKind.Group && each.Value.StartsWith($"{url}/", StringComparison.Ordinal))
            ? null
            : $"its bindings need a subject or a subject prefix that begins with {url}/";
    }
}
