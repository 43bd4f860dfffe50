using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>
/// One request to both stores. Its revisions count from the store's revision at the start of the sequence (<see cref="Places"/>).
/// </summary>
internal abstract record Step
{
    /// <summary>The number of requests that it sends to each store.</summary>
    public abstract int Requests { get; }
}

/// <summary>A unary call.</summary>
/// <param name="Chosen">The symbol of the lease or member id that the store will choose; 0: none.</param>
internal sealed record CallStep(string Path, IMessage Request, long Chosen = 0) : Step
{
    /// <summary>Sent as JSON.</summary>
    public bool ThroughGateway { get; init; }

    /// <summary>The user whose token is sent; null: none.</summary>
    public string? Caller { get; init; }

    public override int Requests => 1;

    public override string ToString() =>
        $"{Path} {Places.Shown(Request)}{(ThroughGateway ? " through the gateway" : "")}{(Caller is null ? "" : $" by {Caller}")}";
}

/// <summary>Adds and removes a learner, or users with some permissions. Whatever remains is removed at the end.</summary>
internal sealed record PassingStep(IReadOnlyList<CallStep> Calls) : Step
{
    public override int Requests => Calls.Count;

    public override string ToString() => $"while it lasts:{string.Concat(Calls.Select(call => $"\n      {call}"))}";
}

/// <summary>Renews leases on one stream, one after the other.</summary>
internal sealed record KeepAliveStep(IReadOnlyList<long> Leases) : Step
{
    public override int Requests => Leases.Count;

    public override string ToString() => $"keep alive {string.Join(", ", Leases.Select(Places.Shown))}";
}

/// <summary>Opens watches on one stream, writes meanwhile, reads all events and cancels the watches.</summary>
internal sealed record WatchStep(IReadOnlyList<V3.WatchCreateRequest> Creates, IReadOnlyList<CallStep> Meanwhile) : Step
{
    /// <summary>Whether it requests progress after all events.</summary>
    public bool AsksProgress { get; init; }

    public override int Requests => Creates.Count + Meanwhile.Count + (AsksProgress ? 2 : 1);

    public override string ToString() =>
        $"watch{(AsksProgress ? ", and ask for progress," : "")} {string.Join(" and ", Creates.Select(Places.Shown))}{string.Concat(Meanwhile.Select(call => $"\n      meanwhile {call}"))}";
}
