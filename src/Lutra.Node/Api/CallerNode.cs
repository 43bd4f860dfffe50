using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Lutra.Abstractions.Operations;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Keyspace.Reads;
using Lutra.Node.Admission;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Calls;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Host;
using Lutra.Node.Api.Results;
using Lutra.Node.Model;
using Lutra.Node.Model.Reports;
using Lutra.Node.Peers.Messages;
using Lutra.Node.Watches;

namespace Lutra.Node.Api;

/// <summary>
/// The node as one client sees it. Every call is allowed or refused (<see cref="LutraException"/>: user required, denied, auth revision
/// old) by the caller's permissions. Writes are checked when they are applied, with the same result on every node; reads are checked
/// against this node's state. With authentication disabled everything is allowed. Thread-safe. Created by <see cref="LutraNode.As"/>;
/// disposing of it does nothing.
/// </summary>
internal sealed class CallerNode : ILutraClient
{
    private static readonly RequestKind Report = new(StartupStage.Running, Access.User);
    private static readonly RequestKind Membership = new(StartupStage.Member, Access.Root);

    // Each method names the kind of its request and the handler. The path does the rest.
    private readonly RequestPath path;

    internal CallerNode(RequestPath path) => this.path = path;

    public Caller Caller => path.Caller;

    public LutraNodeOptions Options => path.Node.Options;

    public NodeStanding? Standing => path.Node.Standing;

    public Revision Revision => path.Node.Revision;

    public Revision CompactRevision => path.Node.CompactRevision;

    public ILutraUsers Users => new CallerUsers(path.WaitingIfInside());

    public ILutraHistory History => new CallerHistory(path.WaitingIfInside(), new CallerNode(path) { IsReverting = true });

    /// <summary>The account that its calls are charged to.</summary>
    internal ClientAccount Client => path.Client;

    internal Credential Credential => path.Credential;

    /// <inheritdoc cref="UserHandler.IsRestricted"/>
    internal bool IsRestricted => path.Node.Running?.Users.IsRestricted(Caller) ?? false;

    /// <summary>Its writes are those of an undo or a revert.</summary>
    private bool IsReverting { get; init; }

    /// <inheritdoc cref="LeaseHandler.LeaseOf"/>
    internal long LeaseOf(WriteOptions options) => path.Node.Host.Leases.LeaseOf(options, Caller);

    public async ValueTask<PutResult> PutAsync(
        PutOperation put, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        (PutResult)await WriteAsync(put, options, cancellationToken).ConfigureAwait(false);

    public async ValueTask<DeleteResult> DeleteAsync(
        DeleteOperation delete, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        (DeleteResult)await WriteAsync(delete, options, cancellationToken).ConfigureAwait(false);

    public async ValueTask<TransactionResult> TransactAsync(
        TransactionOperation transaction, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        (TransactionResult)await WriteAsync(transaction, options, cancellationToken).ConfigureAwait(false);

    public ValueTask<PutResult> PutExpiringAsync(
        PutOperation put, TimeSpan timeToLive, WriteOptions options = default, CancellationToken cancellationToken = default) =>
        PathFor("put", KeyRange.Single(put.Key)).RunAsync(
            RequestKind.Replicated() with { Span = nameof(PutExpiringAsync) },
            async (host, caller) =>
                await LeaseRunner.TryPutAsync(host, caller, new(put, Client, Write: options), timeToLive, cancellationToken)
                    .ConfigureAwait(false)
                ?? await ExpiringPut.RunAsync(this, GrantBoundLeaseAsync, LeaseOf(options), put, timeToLive, options, cancellationToken)
                    .ConfigureAwait(false),
            cancellationToken);

    public async ValueTask<CompactResult> CompactAsync(Revision revision, CancellationToken cancellationToken = default) =>
        (CompactResult)await PathFor("compact", KeyRange.All).RunAsync(
            RequestKind.Replicated() with { Span = nameof(CompactCommand) },
            (host, caller) => host.Writes.Write(new CompactCommand(revision), default, caller).WaitAsync(cancellationToken),
            cancellationToken).ConfigureAwait(false);

    public ValueTask<RangeResult> RangeAsync(
        RangeOperation range, ReadOptions options = default, CancellationToken cancellationToken = default) =>
        RunAsync(new(range, Client, options), OperationRunner.RangeAsync, cancellationToken);

    public ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease = 0, CancellationToken cancellationToken = default) =>
        GrantLeaseAsync(ttlSeconds, lease, isBound: false, cancellationToken);

    public ValueTask<RevokeLeaseResult> RevokeLeaseAsync(long lease, CancellationToken cancellationToken = default) =>
        PathFor(lease).RunAsync(
            RequestKind.Replicated(),
            (host, caller) => LeaseRunner.RevokeAsync(host, caller, Client, lease, cancellationToken),
            cancellationToken);

    /// <summary>Requires write permission on all keys of the lease, because renewing the lease keeps them alive.</summary>
    public ValueTask<LeaseStatus> KeepAliveAsync(long lease, CancellationToken cancellationToken = default) =>
        path.RunAsync(RequestKind.Replicated(), lease, LeaseRunner.KeepAliveAsync, cancellationToken);

    /// <summary>Requires read permission on the keys if they are returned.</summary>
    public async ValueTask<LeaseStatus> LeaseAsync(long lease, bool withKeys = false, CancellationToken cancellationToken = default)
    {
        var status = await path.RunAsync(
            RequestKind.Replicated(Access.User), (host, _) => host.Leases.StatusAsync(lease, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        if (!withKeys)
            return status;
        using var list = await OpenLeaseListAsync(lease, cancellationToken).ConfigureAwait(false);
        var keys = await LeaseListing.CollectAsync(list, static (_, key) => key, cancellationToken).ConfigureAwait(false);
        return status with { Keys = keys };
    }

    /// <summary>Requires read permission on the keys of all leases.</summary>
    public async ValueTask<ImmutableArray<long>> LeasesAsync(CancellationToken cancellationToken = default)
    {
        using var list = await OpenLeaseListAsync(lease: null, cancellationToken).ConfigureAwait(false);
        return await LeaseListing.CollectAsync(list, static (lease, _) => lease, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Throws once the caller has lost its read permission, before any later change.</summary>
    public async IAsyncEnumerable<WatchBatch> WatchAsync(
        WatchOperation watch, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var shared in WatchAsync(watch, abort: null, scans: null, cancellationToken).ConfigureAwait(false))
            yield return shared.Value!.Batch;
    }

    /// <summary>Throws if the caller may not watch the range.</summary>
    public void CheckWatch(KeyRange range) => PathFor("watch", range).AuthorizeRead(range);

    public IAsyncEnumerable<ReadOnlyMemory<byte>> SnapshotAsync(
        ReadOptions options = default, CancellationToken cancellationToken = default) =>
        DownloadAsync(
            RequestKind.Read(options, Access.Root), (host, token) => host.Snapshots.StreamAsync(Client, options, token), cancellationToken);

    /// <summary>
    /// The whole store at one revision, history included, as an etcd snapshot file. Reads everything twice; the first pass happens before
    /// the first piece. Does not block writes.
    /// </summary>
    public IAsyncEnumerable<EtcdSnapshotPiece> EtcdSnapshotAsync(
        ReadOptions options = default, CancellationToken cancellationToken = default) =>
        DownloadAsync(
            RequestKind.Read(options, Access.Root),
            (host, token) => host.Snapshots.StreamEtcdAsync(Client, options, token),
            cancellationToken);

    public ValueTask<NodeStatus> StatusAsync(CancellationToken cancellationToken = default) => path.RunAsync<NodeStatus>(
        Report,
        async (host, _) => await host.Ask(StatusReport.Status, cancellationToken).ConfigureAwait(false) with
        {
            QuotaBytes = host.Options.QuotaBytes is > 0 and var quota ? quota : null,
        },
        cancellationToken);

    public ValueTask<MemberList> MembersAsync(CancellationToken cancellationToken = default) =>
        path.RunAsync<MemberList>(Report, (host, _) => new(host.Ask(StatusReport.Members, cancellationToken)), cancellationToken);

    /// <inheritdoc cref="LutraNode.ReportAsync"/>
    public ValueTask<NodeReport> ReportAsync(TimeSpan patience, CancellationToken cancellationToken = default)
    {
        // A report has a timeout of its own, so it does not wait for the start.
        CheckUser();
        return new(path.Node.Host.ReportAsync(patience, cancellationToken));
    }

    /// <inheritdoc cref="LutraNode.UpToDateAsync"/>
    public ValueTask UpToDateAsync(CancellationToken cancellationToken = default) => path.UpToDateAsync(Access.User, cancellationToken);

    public ValueTask<MemberChangeResult> ChangeMembersAsync(MemberChange change, CancellationToken cancellationToken = default) =>
        path.RunAsync(
            Membership, (host, _) => path.AuditAsync([AuditText.Of(change)], host.Members.ChangeAsync(change, cancellationToken)),
            cancellationToken);

    /// <summary>As <see cref="LutraNode.MoveMemberAsync"/>.</summary>
    public ValueTask<MemberChangeResult> MoveMemberAsync(
        string member, string peerAddress, CancellationToken cancellationToken = default) =>
        ChangeMembersAsync(new MoveMember(member, peerAddress), cancellationToken);

    public ValueTask<string> MoveLeaderAsync(string? to = null, CancellationToken cancellationToken = default) =>
        path.RunAsync(Membership, (host, _) => host.Members.MoveLeaderAsync(to, cancellationToken), cancellationToken);

    /// <summary>As <see cref="LutraNode.ChangeAlarmAsync"/>.</summary>
    public ValueTask<bool> ChangeAlarmAsync(Alarm alarm, bool raises, CancellationToken cancellationToken = default) => path.RunAsync(
        RequestKind.Replicated(Access.Root),
        (host, caller) => path.AuditAsync(
            [$"{(raises ? "raise" : "clear")} the alarm {alarm.Kind}"], host.Alarms.ChangeAsync(alarm, raises, caller, cancellationToken)),
        cancellationToken);

    /// <summary>As <see cref="LutraNode.AcknowledgeBackupDamageAsync"/>.</summary>
    public ValueTask<int> AcknowledgeBackupDamageAsync(CancellationToken cancellationToken = default) => path.RunAsync(
        RequestKind.Replicated(Access.Root),
        async (host, _) =>
        {
            // A node that is cut off would acknowledge nothing, and tell nobody.
            await host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
            return await host.Ask((loop, _) => loop.Replica!.Backup.Acknowledge(), cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    /// <summary>Does nothing: the node belongs to its owner.</summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Throws if authentication is enabled and the caller is not a user.</summary>
    public void CheckUser() => path.Authorize(Access.User);

    /// <summary>Throws if authentication is enabled and the caller does not have the role root.</summary>
    public void CheckRoot() => path.Authorize(Access.Root);

    /// <summary>Applies a step of a takeover, if there is one, and returns the state of following.</summary>
    internal ValueTask<FollowReport> FollowAsync(FollowCommand? command, CancellationToken cancellationToken) => path.RunAsync(
        RequestKind.Replicated(Access.Root),
        async (host, caller) =>
        {
            await host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
            if (command is TakeoverCommand { Action: TakeoverAction.Begin })
                await host.Following.CompareOnceAsync(caller, cancellationToken).ConfigureAwait(false);
            if (command is not null && host.Following.State is not null)
                await host.Following.ChangeAsync(command, caller, cancellationToken).ConfigureAwait(false);
            return host.Following.Report(isForRoot: true) is { } report && (command is null || host.Following.State is not null)
                ? report
                : throw new LutraException(
                    LutraError.ChangeRefused, "This cluster does not follow another store, or has not reached it yet.");
        },
        cancellationToken);

    /// <summary>The same caller on a connection.</summary>
    internal CallerNode On(ClientAccount client, AccessRecord? record = null) => new(path.On(client, record));

    /// <summary>Executes an operation and leaves its keys to be read in slices. Dispose the result.</summary>
    internal ValueTask<ResultReader> RunAsync(
        Operation operation, ReadOptions read, WriteOptions write, CancellationToken cancellationToken) =>
        RunAsync(new(operation, Client, read, write), OperationRunner.OpenAsync, cancellationToken);

    /// <inheritdoc cref="GrantLeaseCommand.IsBound"/>
    internal ValueTask<GrantLeaseResult> GrantBoundLeaseAsync(long ttlSeconds, long lease, CancellationToken cancellationToken) =>
        GrantLeaseAsync(ttlSeconds, lease, isBound: true, cancellationToken);

    /// <summary>Like <see cref="LeasesAsync"/>, or the keys of one lease, to be read in slices. Dispose the result.</summary>
    internal ValueTask<ResultReader> OpenLeaseListAsync(long? lease, CancellationToken cancellationToken) => PathFor(lease).RunAsync(
        RequestKind.Replicated(Access.User), (host, caller) => new LeaseListing(host, caller, Client).OpenAsync(lease, cancellationToken),
        cancellationToken);

    /// <inheritdoc cref="WatchHandler.WatchAsync"/>
    internal IAsyncEnumerable<StrongBox<SharedBatch?>> WatchAsync(
        WatchOperation watch, Action? abort, IScanAccount? scans, CancellationToken cancellationToken)
    {
        var access = PathFor("watch", watch.Range).AuthorizeStream(watch.Range);
        path.Record?.WatchBegins(Revision);
        return path.Node.Host.Watches.WatchAsync(watch, Client, access, abort, scans, cancellationToken);
    }

    internal WatchReader OpenWatchReader(WatchOperation watch, Action signal)
    {
        var access = PathFor("watch", watch.Range).AuthorizeStream(watch.Range);
        path.Record?.WatchBegins(Revision);
        return path.Node.Host.Watches.Open(watch, Client, access, signal);
    }

    /// <inheritdoc cref="UsageRequest.RunAsync"/>
    internal ValueTask<PrefixUsage> UsageAsync(ReadOnlyMemory<byte> prefix, int entriesMax, CancellationToken cancellationToken) =>
        PathFor("usage", KeyRange.Prefix(prefix)).RunAsync(
            new RequestKind(StartupStage.Member, Access.User),
            (host, caller) => UsageRequest.RunAsync(host, path.Node.Auth, caller, Client, prefix, entriesMax, cancellationToken),
            cancellationToken);

    /// <summary>
    /// etcd's hash of all versions up to <paramref name="revision"/> (none: the newest), read in slices that take turns with other clients.
    /// </summary>
    internal async Task<RevisionHashResult> HashOfRevisionsAsync(Revision revision, CancellationToken cancellationToken)
    {
        CheckRoot();
        using var request = new HashRequest(path.Node.Host, revision);
        return await request.RunAsync(Client, cancellationToken).ConfigureAwait(false);
    }

    internal ValueTask<OperationResult> WriteAsync(Operation operation, WriteOptions options, CancellationToken cancellationToken) =>
        RunAsync(new(operation, Client, Write: options, IsRevert: IsReverting), OperationRunner.WriteAsync, cancellationToken);

    private ValueTask<TResult> RunAsync<TResult>(
        in OperationRequest request, RequestPath.Handler<OperationRequest, TResult> handler, CancellationToken cancellationToken)
    {
        path.Record?.Add(request.Operation);
        var running = path.RunAsync(RequestKind.Of(request), request, handler, cancellationToken);
        return path.Record is { IsSelected: true } && request.Operation is TransactionOperation ? RecordBranchAsync(running) : running;
    }

    private async ValueTask<TResult> RecordBranchAsync<TResult>(ValueTask<TResult> running)
    {
        var result = await running.ConfigureAwait(false);
        path.Record!.Succeeded = ((result is ResultReader reader ? reader.Result : (object?)result) as TransactionResult)?.Succeeded;
        return result;
    }

    private IAsyncEnumerable<TItem> DownloadAsync<TItem>(
        RequestKind kind, Func<NodeHost, CancellationToken, IAsyncEnumerable<TItem>> handler, CancellationToken cancellationToken)
    {
        var pieces = PathFor("snapshot", KeyRange.All).StreamAsync(kind, handler, cancellationToken);
        path.Audit("download a snapshot");
        return pieces;
    }

    private RequestPath PathFor(string operation, KeyRange range)
    {
        path.Record?.Add(operation, range);
        return path;
    }

    private RequestPath PathFor(long? lease)
    {
        if (lease is { } id)
            path.Record?.AddLease(id);
        return path;
    }

    private ValueTask<GrantLeaseResult> GrantLeaseAsync(long ttlSeconds, long lease, bool isBound, CancellationToken cancellationToken) =>
        path.RunAsync(
            RequestKind.Replicated(), (host, caller) => host.Leases.GrantAsync(ttlSeconds, lease, isBound, caller, cancellationToken),
            cancellationToken);
}
