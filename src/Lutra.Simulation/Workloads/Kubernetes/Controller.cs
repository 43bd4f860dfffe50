using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;

namespace Lutra.Simulation.Workloads.Kubernetes;

/// <summary>
/// Lists, watches and updates objects. The value of an object counts its writes, and each write requires the revision that was seen. A lost
/// or repeated update therefore shows as an object whose value and version differ.
/// </summary>
internal sealed class Controller : SequentialClient
{
    private const int Pods = 12;
    private const long LeasesPerClient = 1_000_000;
    private const long FirstLease = 2_000_000_000_000;

    private static readonly byte[] prefix = "registry/"u8.ToArray();

    private readonly int number;
    private readonly ObjectHistory history;
    private readonly Action<string> violated;
    private readonly Informer informer;
    private long leases;
    private (long Lease, TimeSpan Until) lease;

    public Controller(WorkloadContext context, int number, ObjectHistory history, Action<string> violated)
        : base(context, $"controller {number}")
    {
        (this.number, this.history, this.violated) = (number, history, violated);
        informer = new Informer(context, Random, $"controller {number}", history, violated);
    }

    public static KeyRange Everything { get; } = KeyRange.Prefix(prefix);

    /// <summary>The value of an object counts its writes since its creation, as its version does.</summary>
    public static void Check(KeyValue value, string who, Action<string> violated)
    {
        if (ObjectHistory.GenerationOf(value) != value.Version)
            violated($"P1: {who} that {Encoding.UTF8.GetString(value.Key.Span)} is generation {ObjectHistory.GenerationOf(value)} and version {value.Version} at revision {value.ModRevision}");
    }

    /// <summary>Lists everything through each of <paramref name="nodes"/>, page by page.</summary>
    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, (node, then) => List(node, _ => then()));

    protected override void SendNext(SimulatedNode node)
    {
        if (informer.Revision == 0)
        {
            List(node, listed =>
            {
                if (listed is { } found)
                    informer.Start(found.Revision, found.Objects);
                Continue();
            });
            return;
        }

        switch (Random.Next(14))
        {
            case 0:
                informer.SwitchNode();
                Continue();
                break;
            case 1:
                List(node, _ => Continue());
                break;
            case < 4:
                CompareCopy(node);
                break;
            case 4:
                WriteEvent(node);
                break;
            default:
                Change(node, string.Create(CultureInfo.InvariantCulture, $"registry/pods/{Random.Next(Pods):D2}"), 0);
                break;
        }
    }

    // The copy, kept with a watch, must equal what the store returns.
    private void CompareCopy(SimulatedNode node)
    {
        var (revision, copy) = (informer.Revision, informer.Objects.ToArray());
        Read(node, new RangeOperation(Everything, Revision: new Revision(revision)), response =>
        {
            if (response.Result is RangeResult found)
                CheckList(revision, found.KeyValues, $"the list of node {node.Label}", copy);
            Continue();
        });
    }

    private void CheckList(long revision, IReadOnlyList<KeyValue> objects, string by, IReadOnlyCollection<KeyValue>? copy = null)
    {
        foreach (var each in objects)
            Check(each, $"{by} says", violated);
        if (history.CheckList(revision, objects, by) is { } wrong)
            violated(wrong);
        if (copy is not null && history.CheckList(revision, copy, $"the copy of controller {number}") is { } other)
            violated(other);
    }

    // Optimistic: based on the copy, however old it is.
    private void Change(SimulatedNode node, string key, long underLease)
    {
        var seen = informer.Find(key);
        var at = KeyRange.Single(Encoding.UTF8.GetBytes(key));
        var generation = seen is not null && Random.Next(5) == 0 ? 0 : (seen?.Version ?? 0) + 1;
        Operation change = generation == 0
            ? new DeleteOperation(at)
            : new PutOperation(at.From, Encoding.UTF8.GetBytes(generation.ToString(CultureInfo.InvariantCulture).PadRight(Random.Next(4, 300))), underLease);
        var isAsSeen = new Compare(at, CompareTarget.ModRevision, CompareResult.Equal, seen?.ModRevision.Value ?? 0);
        Write(node, new WriteCommand(new TransactionOperation([isAsSeen], [change], [new RangeOperation(at)])), response =>
        {
            if (response.Result is TransactionResult { Succeeded: true } done)
                history.Acknowledged(done.Revision.Value, key, generation);
            else if (response.Result is TransactionResult { Results: [RangeResult { KeyValues: [var there] }] })
                Check(there, $"node {node.Label} answers", violated);
            ContinueAfter(TimeSpan.FromMilliseconds(Random.Next(150)));
        });
    }

    // An event lives as long as its lease, which nobody renews.
    private void WriteEvent(SimulatedNode node)
    {
        if (lease.Lease != 0 && Now < lease.Until)
        {
            Change(node, string.Create(CultureInfo.InvariantCulture, $"registry/events/{number:D2}/{leases:D4}"), lease.Lease);
            return;
        }

        var ttlSeconds = Random.Next(2, 12);
        var (wanted, until) = (FirstLease + (number * LeasesPerClient) + ++leases, Now + TimeSpan.FromSeconds(ttlSeconds * 0.8));
        Write(node, new GrantLeaseCommand(wanted, ttlSeconds), response =>
        {
            lease = response.IsDone ? (wanted, until) : default;
            Continue();
        });
    }

    // The first page determines the revision of all pages.
    private void List(SimulatedNode node, Action<(long Revision, IReadOnlyList<KeyValue> Objects)?> then) => NextPage(node, 0, [], Random.Next(1, 9), -1, then);

    private void NextPage(SimulatedNode node, long revision, List<KeyValue> listed, int limit, long left, Action<(long Revision, IReadOnlyList<KeyValue> Objects)?> then)
    {
        var from = listed.Count == 0 ? Everything : Everything with { From = (byte[])[.. listed[^1].Key.Span, 0] };
        Read(node, new RangeOperation(from, limit, new Revision(revision)), response =>
        {
            if (response.Result is not RangeResult page)
            {
                then(null);
                return;
            }

            var at = revision == 0 ? page.Revision.Value : revision;
            if ((left >= 0 && page.Count != left) || page.More != page.Count > page.KeyValues.Length || (page.More && page.KeyValues.Length != limit))
                violated($"P1: a page of node {node.Label} at revision {at} has {page.KeyValues.Length} objects of {page.Count}, where {left} are left and {limit} were asked for");
            if (page.KeyValues.Any(each => each.ModRevision.Value > at))
                violated($"P1: a page of node {node.Label} at revision {at} has an object from a later revision");
            listed.AddRange(page.KeyValues);
            if (page.More)
            {
                NextPage(node, at, listed, limit, page.Count - page.KeyValues.Length, then);
                return;
            }

            CheckList(at, listed, $"the pages of node {node.Label}");
            then((at, listed));
        });
    }
}
