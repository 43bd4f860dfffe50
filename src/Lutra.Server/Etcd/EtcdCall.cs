using Google.Protobuf;
using Lutra.Keyspace.Model;
using Lutra.Node.Admission;
using Lutra.Node.Api;
using Lutra.Node.Api.Audit;
using Lutra.Node.Model.Reports;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Http;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using Lutra.Server.Etcd.Wire;
using Lutra.Server.Logging;
using Lutra.Server.Transport.Tls;

namespace Lutra.Server.Etcd;

/// <summary>One call, with what its handler needs.</summary>
/// <param name="metadata">Returns a metadata value by its lower-case name, or null.</param>
/// <param name="cancellation">Cancelled by the client, its deadline or disconnection, and by <see cref="LeaderTimeout"/>.</param>
/// <param name="certificate">Null without TLS.</param>
internal sealed class EtcdCall(
    EtcdApi api, LutraNode node, ClientAccount client, Func<string, string?> metadata, CallerCertificate? certificate,
    MessageWriter reply, CancellationToken cancellation)
{
    private static readonly string IdempotencyKeyMetadata = LutraHeaders.IdempotencyKey.ToLowerInvariant();

    public EtcdApi Api { get; } = api;

    /// <summary>
    /// The node limited to the caller's permissions. Streams authenticate each message by <see cref="AuthenticateAsync"/> instead; here
    /// their caller is anonymous.
    /// </summary>
    public CallerNode Node { get; private set; } = node.As(Caller.Nobody);

    /// <summary>The account of the caller's connection.</summary>
    public ClientAccount Client => client;

    public MessageWriter Reply { get; } = reply;

    public string MethodPath { get; init; } = "";

    /// <summary>Null in a stream of requests, each of which has its own.</summary>
    public AccessRecord? Record { get; init; }

    /// <summary>Where the call was counted; null before that.</summary>
    public ClientLoad? Load { get; private set; }

    /// <summary>The range under which it was counted.</summary>
    public RequestedKeys Keys { get; private set; }

    /// <summary>Holds the message of a method that takes only one.</summary>
    public MessageReader? Request { get; init; }

    /// <summary>Cancelled when the client disconnects or cancels.</summary>
    public CancellationToken Aborted { get; init; }

    /// <summary>
    /// Cancelled only at the client's deadline. For frequent calls that merely wait for the cluster: that costs less than watching the
    /// connection, and a write stays on its client's account until it has ended.
    /// </summary>
    public CancellationToken Deadline { get; init; }

    public CancellationToken Cancellation { get; } = cancellation;

    /// <summary>Whether the client is Lutra's own, which expects Lutra's limits and error details instead of etcd's.</summary>
    public bool IsLutraClient => metadata(LutraHeaders.GrpcClient) is not null;

    /// <summary>Holds the idempotency key of Lutra's client; etcd has none.</summary>
    public WriteOptions WriteOptions => metadata(IdempotencyKeyMetadata) is { } key ? new WriteOptions(Checked(key)) : default;

    public NodeStanding Standing => Node.Standing ?? throw new GrpcException(EtcdErrors.NoLeader);

    public ReplyHeader HeaderAt(Revision revision)
    {
        Record?.Revision = revision;
        return EtcdIds.Header(Standing, revision);
    }

    /// <summary>Begins the record of one request in a stream.</summary>
    public AccessRecord? BeginRecord() => AccessRecords.Begin(node, MethodPath, client, RequiredAccess.Keys, isOpenEnded: true);

    /// <summary>Returns a reply header with the store's current revision.</summary>
    public ReplyHeader Header() => HeaderAt(Node.Revision);

    public GrpcException NotSupportedForLearner => WithLeaderHint(EtcdErrors.NotSupportedForLearner, "This node is a learner and does not serve this through etcd's API. Nothing was changed.");

    public GrpcException NoLeader => WithLeaderHint(EtcdErrors.NoLeader, "This node has no leader.");

    /// <summary>Whether the client wants an answer only while this node knows a leader.</summary>
    public static bool RequiresLeader(Func<string, string?> metadata) => metadata("hasleader") == "true";

    /// <summary>Throws if this node cannot answer the method in its current state.</summary>
    public ValueTask CheckNodeAsync(EtcdMethod method)
    {
        if (method.RequiresCluster && Standing is { Role: NodeRole.Learner } && !method.AllowedOnLearner)
            throw NotSupportedForLearner;
        return RequiresLeader(metadata) && Standing.LeaderMember == 0
            ? LeaderWait.WaitAsync(node, () => NoLeader, Cancellation)
            : ValueTask.CompletedTask;
    }

    /// <summary>Authenticates the caller and throws if it lacks the access that the method requires.</summary>
    public ValueTask AuthorizeAsync(EtcdMethod method)
    {
        if (method.Access == RequiredAccess.None || method is StreamingMethod)
            return ValueTask.CompletedTask;
        var who = AuthenticateAsync(Record, showsData: !method.IsNodeStatus);
        if (!who.IsCompletedSuccessfully)
            return CheckAccessAsync(method, who);
        CheckAccess(method, who.Result);
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Returns the node limited to the caller's current permissions. Throws <see cref="LutraException"/>: invalid token, unavailable. A
    /// request through etcd's gateway comes with the gateway's certificate, which is ignored.
    /// </summary>
    public ValueTask<CallerNode> AuthenticateAsync(AccessRecord? record, bool showsData = true)
    {
        if (Api.Authenticator.IsOpen(node))
            return new(node.As(Caller.Nobody));
        var token = metadata("token") ?? (metadata("authorization") is { } header ? RequestCredentials.WithoutBearer(header) : null);
        var credentials = new RequestCredentials(token, null, null, metadata("grpcgateway-accept") is null ? certificate : null);
        record?.Claim(credentials);
        return Api.Authenticator.AuthenticateAsync(node, client, credentials, showsData, Cancellation);
    }

    // Lutra's client also gets the leader, to retry there.
    private GrpcException WithLeaderHint(EtcdError refusal, string detail) =>
        new(refusal) { Refusal = new LutraException(LutraError.Unavailable, detail) { Leader = node.LeaderElsewhere } };

    private async ValueTask CheckAccessAsync(EtcdMethod method, ValueTask<CallerNode> caller) => CheckAccess(method, await caller);

    private void CheckAccess(EtcdMethod method, CallerNode caller)
    {
        Node = caller.On(client, Record);
        if (!node.Auth.IsEnabled)
            return;
        if (method.Access == RequiredAccess.Root)
            caller.CheckRoot();
        else if (method.Access == RequiredAccess.User || caller.Caller.Kind == CallerKind.Nobody)
            caller.CheckUser();
    }

    /// <inheritdoc cref="ClientAccount.Count"/>
    public ClientLoad Count(KeyRange range = default, CallerNode? caller = null)
    {
        Keys = new RequestedKeys(range);
        var user = (caller ?? Node).Caller.Name;

        // Somebody who has not logged in must not choose what operators read.
        return Load = client.Count(MethodPath, user, user is null && node.Auth.IsEnabled ? [] : range.From.Span);
    }

    /// <summary>Frees the memory of a request that has been executed, because its response may wait for the client.</summary>
    public void ReleaseRequest() => Request?.Release();

    /// <summary>Writes a message. A large one first waits for memory, and then for the client.</summary>
    public async ValueTask SendAsync(IMessage message)
    {
        var sizeBytes = message.CalculateSize();
        using var memory = await client.ReserveResponseAsync((long)sizeBytes * Reply.Expansion, Aborted);
        message.WriteTo(Reply.Begin(sizeBytes));
        if (memory is not null)
            await Reply.FlushAsync(memory, Aborted);
    }

    private static string Checked(string key) => key.Length > 0 && System.Text.Encoding.UTF8.GetByteCount(key) <= WriteOptions.IdempotencyKeyBytesMax
        ? key
        : throw new GrpcException(GrpcStatusCode.InvalidArgument, $"lutra: an idempotency key must have from 1 to {WriteOptions.IdempotencyKeyBytesMax} bytes");
}
