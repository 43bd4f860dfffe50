using Lutra.Abstractions.Text;
using Lutra.Tls;

namespace Lutra.Client.Retry;

/// <summary>Adds the user and the keys to a refusal of access. etcd's protocol has fixed texts, which name neither.</summary>
internal static class Refusals
{
    private const int RangesNamedMax = 3;

    public static bool IsOfAccess(LutraException failure) =>
        failure.Error is LutraError.Denied or LutraError.LoginFailed or LutraError.InvalidToken;

    /// <param name="request">Null if it concerns no keys.</param>
    public static LutraException Explain(LutraException refusal, ClientCredentials? user, ClientTlsOptions? tls, Operation? request = null)
    {
        if (!IsOfAccess(refusal))
            return refusal;
        var ranges = refusal.Error == LutraError.Denied ? RangesOf(request).Distinct().Select(NameOf).ToArray() : [];
        var keys = string.Join(", ", ranges.Length > RangesNamedMax ? [.. ranges[..RangesNamedMax], "others"] : ranges);
        var context = (IdentityOf(user, tls), keys) switch
        {
            (null, "") => "",
            (null, _) => $" The request was for {keys}.",
            (var identity, "") => $" The client uses {identity}.",
            (var identity, _) => $" The client uses {identity}, and the request was for {keys}.",
        };
        return new LutraException(refusal.Error, refusal.Message + context, refusal);
    }

    private static string? IdentityOf(ClientCredentials? user, ClientTlsOptions? tls) => (user, tls) switch
    {
        ({ Tokens: { } tokens }, _) => $"the token from '{tokens.Name}'",
        ({ User: { } name }, _) => $"the user '{name}'",
        (_, { Files.CertificateFile: { } certificate }) => $"the user of the certificate '{certificate}'",
        _ => null,
    };

    private static IEnumerable<KeyRange> RangesOf(Operation? request) => request switch
    {
        PutOperation put => [KeyRange.Single(put.Key)],
        DeleteOperation delete => [delete.Range],
        RangeOperation read => [read.Range],
        TransactionOperation { Subject: { } subject } => [subject],
        TransactionOperation all => all.Then.Concat(all.Else).SelectMany(RangesOf).Concat(all.Compares.Select(compare => compare.Range)),
        _ => [],
    };

    private static string NameOf(KeyRange range) => range switch
    {
        { IsSingleKey: true } => $"the key {range}",
        { From.IsEmpty: true, End.IsEmpty: true } => "all keys",
        _ when range == KeyRange.Prefix(range.From) => $"the prefix {Content.Show(range.From)}",
        _ => $"the keys {range}",
    };
}
