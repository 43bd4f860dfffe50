using System.Collections.Frozen;
using Google.Protobuf.Reflection;
using Lutra.Protocol.Etcd;
using Lutra.Storage.Measures;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Metrics;

/// <summary>Counts the calls of etcd's API, over gRPC and the gateway. Methods that were never called have zeros.</summary>
internal sealed class GrpcCounters
{
    private static readonly FrozenDictionary<string, MethodDescriptor> Descriptors =
        new[] { V3.RpcReflection.Descriptor, V3.V3LockReflection.Descriptor, V3.V3ElectionReflection.Descriptor, V3.HealthReflection.Descriptor }
            .SelectMany(file => file.Services).SelectMany(service => service.Methods)
            .ToFrozenDictionary(method => $"/{method.Service.FullName}/{method.Name}", StringComparer.Ordinal);

    // These wait for other clients, hash a password, go through the whole store, or wait for a change of leader or members. etcd's alert
    // etcdGRPCRequestsSlow takes any unary call of more than 150 ms for a fault, so they are not timed.
    private static readonly FrozenSet<string> SlowByDesign = FrozenSet.Create(
        StringComparer.Ordinal, "Lock", "Campaign", "Authenticate", "UserAdd", "UserChangePassword", "Compact", "Defragment", "Hash",
        "HashKV", "MoveLeader", "MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote");

    private readonly FrozenDictionary<string, GrpcMethodCounters> byPath;

    public GrpcCounters(IEnumerable<(string Path, bool IsStreaming)> methods, TimeProvider time)
    {
        byPath = methods
            .Select(method => (method.Path, Counters: new GrpcMethodCounters(method.Path, TypeOf(method), IsTimed(method.Path), this, time)))
            .ToFrozenDictionary(method => method.Path, method => method.Counters, StringComparer.Ordinal);
        InOrder = [.. byPath.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => one.Value)];
    }

    public IReadOnlyList<GrpcMethodCounters> InOrder { get; }

    public Counter ReceivedBytes { get; } = new();

    public Counter SentBytes { get; } = new();

    /// <returns>Null for an unknown method.</returns>
    public GrpcMethodCounters? Of(string path) => byPath.GetValueOrDefault(path);

    private static bool IsTimed(string path) => !(Descriptors.TryGetValue(path, out var method) && SlowByDesign.Contains(method.Name));

    private static string TypeOf((string Path, bool IsStreaming) method) => Descriptors.GetValueOrDefault(method.Path) switch
    {
        { IsClientStreaming: true, IsServerStreaming: true } => "bidi_stream",
        { IsServerStreaming: true } => "server_stream",
        { IsClientStreaming: true } => "client_stream",
        null when method.IsStreaming => "bidi_stream",
        _ => "unary",
    };
}

/// <summary>The counters of one method.</summary>
/// <param name="type">The name that Prometheus' gRPC libraries use, such as "unary".</param>
internal sealed class GrpcMethodCounters(string path, string type, bool isTimed, GrpcCounters all, TimeProvider time)
{
    private readonly Counter[] handled = [.. Enum.GetValues<GrpcStatusCode>().Select(_ => new Counter())];

    public string Service { get; } = path[1..path.LastIndexOf('/')];

    public string Method { get; } = path[(path.LastIndexOf('/') + 1)..];

    public string Type => type;

    public Counter Started { get; } = new();

    public Counter MessagesReceived { get; } = new();

    public Counter MessagesSent { get; } = new();

    /// <summary>Null for a method that is not timed.</summary>
    public DurationHistogram? Duration { get; } = isTimed ? new(time) : null;

    public long Handled(GrpcStatusCode code) => handled[(int)code].Value;

    /// <returns>The start time, for <see cref="End"/>.</returns>
    public long Begin()
    {
        Started.Add();
        return Duration?.Start() ?? 0;
    }

    public void End(long began, GrpcStatusCode code)
    {
        handled[(int)code].Add();
        Duration?.Stop(began);
    }

    public void Received(int sizeBytes)
    {
        MessagesReceived.Add();
        all.ReceivedBytes.Add(sizeBytes);
    }

    public void Sent(int sizeBytes)
    {
        MessagesSent.Add();
        all.SentBytes.Add(sizeBytes);
    }
}
