using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lutra.Abstractions.Text;
using Lutra.Keyspace.Model;
using Lutra.Node.Api;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Server.Calls.Auth.Workloads;

/// <summary>Verifies the tokens of the cluster's issuers at one node, whose servers share the key sets. Thread-safe.</summary>
internal sealed class WorkloadVerifier(LutraNode node, TimeProvider time)
{
    // Shorter than a client's attempt, so that it learns the reason.
    private static readonly TimeSpan RefreshWait = TimeSpan.FromSeconds(3);
    private static readonly ConditionalWeakTable<LutraNode, WorkloadVerifier> OfNodes = [];

    private readonly ConcurrentDictionary<IssuerSettings, KeySet> sets = new();
    private readonly VerifiedTokenCache<Verified> verified = new();

    public static WorkloadVerifier Of(LutraNode node, TimeProvider time) =>
        OfNodes.GetOrAdd(node, static (owner, clock) => new(owner, clock), time);

    /// <summary>The issuers that a token claims to come from. Two Kubernetes clusters often have the same URL.</summary>
    public Issuer[] IssuersOf(JsonWebToken token) => [.. Issuers.Where(issuer => issuer.Settings.Url == token.Issuer)];

    /// <summary>The caller of a token that was verified with the current settings and keys, and has not expired; otherwise null.</summary>
    public CallerNode? Find(string token) =>
        verified.Find(token) is { } known && time.GetUtcNow() < known.Caller.Credential.Expires
        && node.Auth.Issuers.GetValueOrDefault(known.Issuer.Name)?.Settings == known.Issuer.Settings
        && ReferenceEquals(KeysOf(known.Issuer).Keys, known.Keys)
            ? known.Caller
            : null;

    /// <summary>Throws <see cref="LutraException"/>: <paramref name="refusal"/>, or unavailable if the issuer's keys are.</summary>
    public async ValueTask<CallerNode> VerifyAsync(JsonWebToken token, LutraError refusal, CancellationToken stop)
    {
        var named = IssuersOf(token);
        if (named.Length == 0)
            throw Refused(refusal, $"no issuer has the URL {Printable(token.Issuer)}");
        if (WorkloadToken.FaultOf(token, time.GetUtcNow().UtcDateTime) is { } fault)
            throw Refused(refusal, fault);
        var issuers = Array.FindAll(named, issuer => token.Audiences.Contains(issuer.Settings.Audience));
        if (issuers.Length == 0)
            throw Refused(refusal, $"it was not issued for the audience {named[0].Settings.Audience}");
        if (await TryKnownKeysAsync(token, issuers, refusal) is { } caller)
            return caller;

        var refresh = Task.WhenAll(issuers.Select(issuer => KeysOf(issuer).RefreshAsync()));
        await refresh.WaitAsync(RefreshWait, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isCurrent = refresh.IsCompleted && issuers.All(issuer => KeysOf(issuer).Fault is null);
        if (await TryKnownKeysAsync(token, issuers, refusal) is { } rotated)
            return rotated;
        throw isCurrent || issuers.Any(issuer => KeysOf(issuer).Keys.Any(key => key.KeyId == token.Kid))
            ? Refused(refusal, "no key of its issuer has signed it")
            : new LutraException(
                LutraError.Unavailable, "This node does not know the token's key, and cannot read its issuer's keys. Run 'lutra doctor'.");
    }

    /// <summary>The issuers whose keys cannot be refreshed. The node asks every few seconds, which keeps idle key sets fresh.</summary>
    public IEnumerable<ReportedIssuer> Check(bool isForRoot)
    {
        foreach (var unused in sets.Keys.Except(Issuers.Select(SourceOf)))
            sets.TryRemove(unused, out _);
        foreach (var issuer in Issuers)
        {
            if (KeysOf(issuer) is not { Fault: { } fault } set)
                continue;
            yield return new(issuer.Name, set.Keys.Count, isForRoot ? Printable($"{KeySource.LocationOf(issuer.Settings)}: {fault}") : "");
        }
    }

    private IEnumerable<Issuer> Issuers => node.Auth.Issuers.Values.Where(issuer => !issuer.Settings.IsSpiffe);

    /// <returns>Null if no known key has signed the token.</returns>
    private async Task<CallerNode?> TryKnownKeysAsync(JsonWebToken token, Issuer[] issuers, LutraError refusal)
    {
        foreach (var issuer in issuers)
        {
            var keys = KeysOf(issuer).Keys;
            var result = await WorkloadToken.ValidateAsync(token, issuer.Settings, keys);
            if (result.IsValid)
            {
                var identity = TokenIdentity.CallerOf(token, issuer, out var fault) ?? throw Refused(refusal, Printable(fault));
                var caller = node.CreateCaller(identity, null, new(CredentialKind.WorkloadToken, token.ValidTo));
                verified.Add(token.EncodedToken, new Verified(caller, issuer, keys));
                return caller;
            }
        }

        return null;
    }

    private KeySet KeysOf(Issuer issuer)
    {
        var set = sets.GetOrAdd(SourceOf(issuer), static (source, self) => self.Open(source), this);
        set.RefreshIfDue();
        return set;
    }

    private KeySet Open(IssuerSettings source) =>
        new(source, node.Options.InMemory ? null : Path.Combine(node.Options.Directory, Label.Parse(node.Options.Label).Text), time)
        {
            Changed = (added, withdrawn) => node.Lifecycle.Audit.Action(
                $"issuer {Quote(Issuers.Where(issuer => SourceOf(issuer) == source).Select(issuer => issuer.Name))}",
                $"add keys [{Quote(added)}], withdraw keys [{Quote(withdrawn)}]"),
        };

    private static string Quote(IEnumerable<string> names) => TextLimit.Shorten(string.Join(", ", names.Select(AuditText.Quote)), 2000);

    private static IssuerSettings SourceOf(Issuer issuer) => issuer.Settings with { Audience = null, GroupsClaim = null, SubjectClaim = null };

    private static string Printable(string text) => PrintableText.Of(TextLimit.Shorten(text, 500));

    private static LutraException Refused(LutraError error, string reason) => new(error, $"The token is refused: {reason}.");

    private sealed record Verified(CallerNode Caller, Issuer Issuer, IList<SecurityKey> Keys);
}
