using System.Collections.Concurrent;
using Lutra.Keyspace.Model;
using Lutra.Node.Model;

namespace Lutra.Standby;

/// <summary>
/// Decides what following may cost the source: which member is asked, which calls all members support, and how soon a failed attempt is
/// repeated. It keeps to one member until that fails or leads. Thread-safe.
/// </summary>
/// <param name="state">The replicated state, if there is one yet.</param>
internal sealed class SourceCluster(FollowSettings settings, Func<FollowState?> state) : IDisposable
{
    private const int OwnAddressesMax = 32;

    private static readonly Version FirstWithAuthStatus = new(3, 5);

    private readonly CancellationTokenSource disposed = new();
    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<Uri, SourceMember> advertised = [];
    private Task running = Task.CompletedTask;
    private Task<(SourceMember Member, SourcePosition Position)>? queued;
    private volatile SourceMember? preferred;
    private volatile SourceMember? follower;

    /// <summary>The configured endpoints, which may be load balancers.</summary>
    public IReadOnlyList<SourceMember> Members { get; } = [.. settings.Endpoints.Select(endpoint => new SourceMember(endpoint, settings))];

    /// <summary>The members at their own addresses. A balancer that checks their health drops them when they are frozen.</summary>
    public IEnumerable<SourceMember> Advertised =>
        from text in Notes.Urls
        let url = Uri.TryCreate(text, UriKind.Absolute, out var parsed) ? parsed : null

        // Credentials are not sent with less protection than configured, nor to this machine because a remote member says localhost.
        where url is not null && settings.Endpoints.Any(given => given.Scheme == url.Scheme && (given.IsLoopback || !IsLocal(url)))
        select Members.FirstOrDefault(member => member.Endpoint == url) ?? advertised.GetOrAdd(url, own => new(own, settings));

    public SourceNotes Notes { get; } = new();

    public SourceBackoff Sessions { get; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(30));

    /// <summary>For snapshots, and for watches that begin far behind.</summary>
    public SourceBackoff Downloads { get; } = new(TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(15));

    public SourceBackoff Hashes { get; } = new(TimeSpan.FromSeconds(5), settings.CompareInterval);

    /// <summary>The last request for a comparison that was attempted. A newer one does not wait for <see cref="Hashes"/>.</summary>
    public ulong AttemptedRequest { get; set; }

    /// <summary>While this is set, nothing is downloaded.</summary>
    public RefusedDataException? Refused { get; set; }

    /// <summary>Whether the last survey has shown that no member is older than etcd 3.5.</summary>
    public bool HasAuthStatus { get; private set; }

    /// <summary>Whether it leads, and the last survey has found another endpoint that does not. A balancer does both in turn.</summary>
    public bool HasBetterThan(SourceMember used) => used.Leads && follower is { } other && other != used;

    /// <summary>The members that confirm a revision of this cluster, with a new status.</summary>
    public static async Task<SourceMember[]> AnsweringAsync(IEnumerable<SourceMember> members, ulong cluster, CancellationToken stop)
    {
        return [.. (await Task.WhenAll(members.Select(AskAsync))).OfType<SourceMember>()];

        async Task<SourceMember?> AskAsync(SourceMember member)
        {
            try
            {
                return (await member.PositionWithAlarmsAsync(stop)).Cluster == cluster ? member : null;
            }
            catch (LutraException)
            {
                return null;
            }
        }
    }

    /// <summary>
    /// A member that has a majority, and its answer to a linearizable read that began after this call. Callers that arrive during one read
    /// share the next.
    /// </summary>
    /// <exception cref="LutraException">No member answers.</exception>
    public Task<(SourceMember Member, SourcePosition Position)> ProbeAsync()
    {
        lock (gate)
            return queued ??= ProbeAfterAsync(running);
    }

    /// <summary>Learns the members' addresses, roles and versions, and returns the member to use.</summary>
    public async Task<SourceMember> SurveyAsync(CancellationToken stop)
    {
        var (first, position) = await ProbeAsync().WaitAsync(stop);
        var listed = (await first.MembersAsync(stop)).Members;
        Notes.Urls = [.. listed.SelectMany(member => member.ClientURLs).Distinct().Take(OwnAddressesMax)];
        SourceMember[] answering = [first, .. await AnsweringAsync(After(first).Except([first]), position.Cluster, stop)];

        // Members differ by at most one minor version. A port that serves only gRPC does not tell the cluster's.
        var versions = answering.Select(member => SourceStatus.VersionOf(member.Status.Version)).ToArray();
        HasAuthStatus = versions.All(version => version >= FirstWithAuthStatus)
            && (versions.Any(version => version!.Minor > FirstWithAuthStatus.Minor)
                || AllHaveAuthStatus(answering)
                || (await first.ClusterVersionAsync(stop) is { } agreed
                    ? agreed >= FirstWithAuthStatus
                    : AllHaveAuthStatus([.. answering, .. await AnsweringAsync(Advertised.Except(Members), position.Cluster, stop)])));
        follower = answering.FirstOrDefault(member => !member.Leads);
        return preferred = follower ?? first;

        bool AllHaveAuthStatus(SourceMember[] asked) => listed.Count > 0 && listed.All(one => asked.Select(member => member.Status)
            .Any(status => status.Header?.MemberId == one.ID && SourceStatus.VersionOf(status.Version) >= FirstWithAuthStatus));
    }

    /// <summary>
    /// A member of the same cluster for a hash, which delays that member's writes. If possible it neither leads nor feeds the session.
    /// </summary>
    public async Task<SourceMember> ChooseForHashAsync(SourceMember feeding, ulong cluster, CancellationToken stop) =>
        (await AnsweringAsync(After(feeding), cluster, stop)).FirstOrDefault(member => !member.Leads) ?? feeding;

    /// <summary>Whether any endpoint confirms a revision of this cluster.</summary>
    public async Task<bool> HasAsync(ulong cluster, CancellationToken stop) => await AnsweringAsync(Members, cluster, stop) is not [];

    /// <summary>Prefers the next member, after a failure that a probe would not show.</summary>
    public void Rotate() => preferred = After(preferred).First();

    public void Dispose()
    {
        disposed.Cancel();
        disposed.Dispose();
        foreach (var member in Members.Concat(advertised.Values))
            member.Dispose();
    }

    private static bool IsLocal(Uri url) => url.IsLoopback || url.Host is "0.0.0.0" or "[::]";

    /// <summary>All endpoints in a circle that ends with this one.</summary>
    private IEnumerable<SourceMember> After(SourceMember? last) => Members.SkipWhile(member => member != last).Skip(1).Union(Members);

    private async Task<(SourceMember, SourcePosition)> ProbeAfterAsync(Task previous)
    {
        var stop = disposed.Token;
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (gate)
            (running, queued) = (queued!, null);
        var (first, now) = (preferred, state());
        var own = now?.Phase is FollowPhase.Freezing or FollowPhase.Thawing or FollowPhase.TakenOver ? Advertised : [];
        LutraException? failure = null;
        foreach (var member in After(first).Union(own).OrderBy(member => member != first))
        {
            try
            {
                var position = await member.PositionWithAlarmsAsync(stop);
                if (!Members.Contains(member) && position.Cluster != now?.SourceCluster)
                    continue;
                if (member != first)
                    preferred = member;
                return (member, position);
            }
            catch (LutraException silent)
            {
                failure ??= silent;
            }
        }

        throw failure!;
    }
}
