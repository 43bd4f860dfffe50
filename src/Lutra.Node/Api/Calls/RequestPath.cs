using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Api.Audit;
using Lutra.Node.Api.Handlers;
using Lutra.Node.Api.Host;
using Lutra.Node.Model;
using Lutra.Recipes.Diagnostics;

namespace Lutra.Node.Api.Calls;

/// <summary>
/// The path of one caller's requests through the node: wait for the start, authorise, and measure a handler that admits and executes.
/// Watches, hashes and reports neither wait nor are measured, and are only authorised here. Thread-safe.
/// </summary>
/// <param name="client">The account that pays for the requests.</param>
/// <param name="reauthenticate">Authenticates the caller again after users have changed; null if the client must retry by itself.</param>
/// <param name="waitsForStart">
/// Whether requests wait while the node starts, as those of the embedding program do. Others are refused, so that a client can try another
/// node and a health check answers at once.
/// </param>
internal sealed class RequestPath(NodeLifecycle node, ClientAccount client, Caller caller, Func<Caller>? reauthenticate, bool waitsForStart)
{
    private const int AttemptsMax = 4;

    private static readonly StoreDiagnostics Diagnostics = StoreDiagnostics.Node;

    /// <summary>Admits a request and executes it. Admission depends on what the request costs, which only its handler knows.</summary>
    public delegate ValueTask<TResult> Handler<in TRequest, TResult>(
        NodeHost host, Caller caller, TRequest request, CancellationToken cancellationToken);

    public NodeLifecycle Node => node;

    public ClientAccount Client => client;

    public Caller Caller => caller;

    public Credential Credential { get; init; }

    /// <summary>Null for the embedding program, and if nothing would be logged.</summary>
    public AccessRecord? Record { get; private init; }

    /// <summary>The same caller in one request of a connection.</summary>
    public RequestPath On(ClientAccount connection, AccessRecord? record)
    {
        record?.Identify(caller.Name, Credential.Kind);
        return new(node, connection, caller, reauthenticate, waitsForStart) { Credential = Credential, Record = record };
    }

    /// <summary>The path for users and history, for which every caller inside the process waits for the start.</summary>
    public RequestPath WaitingIfInside() =>
        new(node, client, caller, reauthenticate, waitsForStart: caller.Kind == CallerKind.Inside)
        { Credential = Credential, Record = Record };

    /// <summary>Runs a request. With a static handler, this allocates nothing once the node has started.</summary>
    public ValueTask<TResult> RunAsync<TRequest, TResult>(
        RequestKind kind, TRequest request, Handler<TRequest, TResult> handler, CancellationToken cancellationToken)
    {
        var mustWait = waitsForStart && (cancellationToken.IsCancellationRequested || !node.Startup.HasReached(kind.Stage));
        return mustWait || reauthenticate is not null
            ? WaitAndRetryAsync(kind, request, handler, cancellationToken)
            : AttemptAsync(kind, caller, request, handler, cancellationToken);
    }

    /// <summary>Runs a request that is rare enough to afford a closure.</summary>
    public ValueTask<TResult> RunAsync<TResult>(
        RequestKind kind, Func<NodeHost, Caller, ValueTask<TResult>> handler, CancellationToken cancellationToken) =>
        RunAsync(kind, handler, static (host, current, run, _) => run(host, current), cancellationToken);

    /// <summary>Runs a request of root whose result is a stream.</summary>
    public IAsyncEnumerable<TItem> StreamAsync<TItem>(
        RequestKind kind, Func<NodeHost, CancellationToken, IAsyncEnumerable<TItem>> handler, CancellationToken cancellationToken)
    {
        var access = AuthorizeStream(range: null);
        var items = waitsForStart
            ? node.Startup.StreamAsync(kind.Stage, token => handler(node.Host, token), cancellationToken)
            : handler(node.Host, cancellationToken);
        return access is null ? items : items.Select(item =>
        {
            access.Check();
            return item;
        });
    }

    /// <summary>Waits for an administrative action, and logs it unless it was certainly not done.</summary>
    public async ValueTask<TResult> AuditAsync<TResult>(IEnumerable<string> actions, ValueTask<TResult> running)
    {
        try
        {
            var result = await running.ConfigureAwait(false);
            Audit(actions);
            return result;
        }
        catch (Exception failure) when (failure is not LutraException { CertainlyNotDone: true })
        {
            // Otherwise a client could avoid the record by disconnecting.
            Audit(actions.Select(static action => $"{action} (outcome unknown)"));
            throw;
        }
    }

    /// <summary>Logs what the caller has done.</summary>
    public void Audit(params IEnumerable<string> actions)
    {
        var who = caller.Kind == CallerKind.Inside ? "this process" : AuditText.Who(caller.Name, Credential.Kind, client.Address);
        foreach (var action in actions)
        {
            Record?.AddAction(action);
            node.Audit.Action(who, action);
        }
    }

    /// <summary>Returns once this node has applied everything that was committed at the time of the call.</summary>
    public async ValueTask UpToDateAsync(Access access, CancellationToken cancellationToken)
    {
        if (waitsForStart)
            await node.Startup.WaitAsync(StartupStage.Ready, cancellationToken).ConfigureAwait(false);
        Authorize(access, caller);
        await node.Host.UpToDateAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Throws unless the caller has this access.</summary>
    public void Authorize(Access access) => Authorize(access, caller);

    /// <summary>Throws unless the caller may read the range.</summary>
    public void AuthorizeRead(KeyRange range) => Refusal.ThrowIf(node.Auth.CheckRead(caller, range));

    /// <summary>Throws unless the caller may read the range, or without one is root. Returns null if its access cannot end.</summary>
    public StreamAccess? AuthorizeStream(KeyRange? range)
    {
        var auth = node.Auth;
        Refusal.ThrowIf(range is { } keys ? auth.CheckRead(caller, keys) : auth.CheckRoot(caller));
        return caller.Kind == CallerKind.Inside ? null : new(node.Host.Users, auth, caller, Credential, range, client.Accounts.Time);
    }

    private async ValueTask<TResult> WaitAndRetryAsync<TRequest, TResult>(
        RequestKind kind, TRequest request, Handler<TRequest, TResult> handler, CancellationToken cancellationToken)
    {
        if (waitsForStart)
            await node.Startup.WaitAsync(kind.Stage, cancellationToken).ConfigureAwait(false);

        for (var (current, attempt) = (caller, 1); ; attempt++)
        {
            try
            {
                return await AttemptAsync(kind, current, request, handler, cancellationToken).ConfigureAwait(false);
            }
            catch (LutraException stale)
                when (stale.Error == LutraError.AuthRevisionOld && reauthenticate is not null && attempt < AttemptsMax)
            {
                // The request was refused, so a retry is safe. This node may not have applied the change of users yet.
                await node.Host.UpToDateAsync(CancellationToken.None).ConfigureAwait(false);
                current = reauthenticate();
            }
        }
    }

    private ValueTask<TResult> AttemptAsync<TRequest, TResult>(
        RequestKind kind, in Caller current, TRequest request, Handler<TRequest, TResult> handler, CancellationToken cancellationToken)
    {
        Authorize(kind.Access, current);
        return kind.Span is not null && Diagnostics.IsEnabled
            ? MeasureAsync(kind, current, request, handler, cancellationToken)
            : handler(node.Host, current, request, cancellationToken);
    }

    private void Authorize(Access access, in Caller current) => Refusal.ThrowIf(access switch
    {
        Access.User => node.Auth.CheckUser(current),
        Access.Root => node.Auth.CheckRoot(current),
        _ => null,
    });

    private ValueTask<TResult> MeasureAsync<TRequest, TResult>(
        RequestKind kind, Caller current, TRequest request, Handler<TRequest, TResult> handler, CancellationToken cancellationToken) =>
        Diagnostics.RunAsync(kind.Span!, target =>
        {
            target.Leader = kind.Span == RequestKind.RangeSpan ? null : node.LeaderLabel;
            return handler(node.Host, current, request, cancellationToken);
        });
}
