using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>
/// The complete list of intended differences, each with its reason: between etcd 3.4.23, which the tests run, and 3.6, which Lutra follows,
/// and between Lutra and both. Any other difference is a bug.
/// </summary>
internal static class VersionDifferences
{
    /// <summary>Removes a difference from both responses.</summary>
    /// <param name="Why">Its reason.</param>
    /// <param name="Overlook">Returns a response without the difference.</param>
    private sealed record Difference(string Why, Func<Step, Answer, Answer, (Answer Theirs, Answer Ours)> Overlook);

    private const string InvalidManagement = "etcdserver: invalid auth management";
    private const string Denied = "etcdserver: permission denied";
    private const string TooLarge = "etcdserver: request is too large";
    private const string Compacted = "etcdserver: mvcc: required revision has been compacted";
    private static readonly Answer Same = new(0, "the same but for a listed difference", []);

    // 3.4.23 tells this to anybody, and 3.6.9 only to users.
    private static readonly string[] ToldToNobody =
    [
        "/etcdserverpb.Cluster/MemberList", "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Alarm", "/etcdserverpb.Lease/LeaseTimeToLive",
        "/etcdserverpb.Lease/LeaseLeases",
    ];

    private static readonly Difference[] All =
    [
        new("Lutra asks who calls before it looks at what is wrong with the request", When(
            (_, theirs, ours) => IsUnknownCaller(ours) && theirs.Code != 0, _ => Same)),
        new("3.6.9 tells nobody but users of members, leases and the state", When(
            (step, theirs, ours) => step is CallStep call && ToldToNobody.Contains(call.Path) && IsUnknownCaller(ours) && theirs.Code == 0, _ => Same)),
        new("the gateway of 3.4 says FAILED_PRECONDITION by the status 412, since 3.5 it is 400", When(
            (_, theirs, _) => theirs is { Code: 9, Http: 412 }, answer => answer with { Http = answer.Http == 412 ? 400 : answer.Http })),
        new("3.6 asks who sends a transaction of nothing", When(
            (step, theirs, ours) => step is CallStep { Request: V3.TxnRequest { Compare.Count: 0, Success.Count: 0, Failure.Count: 0 } } && IsUnknownCaller(ours) && theirs.Code == 0,
            _ => Same)),
        new("3.4 looks at the revision of a compaction before it looks who asks for it", When(
            (step, theirs, ours) => step is CallStep { Request: V3.CompactionRequest } && ours.Text == Denied && theirs.Code == 11, _ => Same)),
        new("since 3.5 the role root is shown with the right that it has", When(
            (step, theirs, ours) => step is CallStep { Request: V3.AuthRoleGetRequest { Role: "root" } } && theirs.Code == 0 && ours.Code == 0, _ => Same)),
        new("3.4 does not ask who may do what a nested transaction does, and finds other faults in it", When(
            (step, theirs, ours) => step is CallStep { Request: V3.TxnRequest nested } && ours.Text == Denied && theirs.Code != 0 && HasNested(nested), _ => Same)),
        new("3.6.9 tells of leases only who may read all of their keys", When(
            (step, theirs, ours) => step is CallStep { Request: V3.LeaseLeasesRequest or V3.LeaseTimeToLiveRequest } && ours.Text == Denied && theirs.Code == 0, _ => Same)),
        new("the upkeep of 3.4 refuses users in words of its own", When(
            (_, theirs, ours) => theirs.Code == 2 && ours.Text.Length > 0 && theirs.Text == ours.Text.Replace("etcdserver: ", "auth: ", StringComparison.Ordinal), _ => Same)),
        new("etcd makes a member's id of its URLs and the second, and finds that taken first", When(
            (_, theirs, ours) => theirs.Text == "etcdserver: member ID already exist" && ours.Text == "etcdserver: Peer URLs already exists", _ => Same)),
        new("to 3.4 a learner that moves is none any more", Fields<V3.MemberUpdateResponse>(reply =>
        {
            foreach (var member in reply.Members)
                member.IsLearner = false;
        })),
        new("3.6 looks at the range of a permission before it looks for the role", When(
            (step, theirs, ours) => step is CallStep { Request: V3.AuthRoleGrantPermissionRequest } && ours.Text == InvalidManagement && theirs.Code != 0, _ => Same)),
        new("a key has at most 64 KiB, and a longer one is nowhere", When(
            (step, theirs, ours) => step is CallStep call && IsTooLongKey(call, ours) && !(Writes(call) && theirs.Code == 0), _ => Same)),
        new("3.6 refuses sort options that are none, 3.4 passes over them", When(
            (step, _, ours) => step is CallStep { Request: V3.RangeRequest } && ours is { Code: 3, Text: "etcdserver: invalid sort option" }, _ => Same)),
        new("a watch from a negative revision: 3.6.6 refuses it, 3.4 takes it for one that was compacted", When(
            (step, _, ours) => step is WatchStep watch && watch.Creates.Any(create => create.StartRevision < 0), _ => Same)),
        new("3.6 gives alarms a header", Fields<V3.AlarmResponse>(reply => reply.Header = null)),
        new("3.6 hashes at the revision of a compaction, 3.4 only above it", When(
            (step, theirs, ours) => step is CallStep { Request: V3.HashKVRequest } && theirs.Text == Compacted
                && ours.Replies is [V3.HashKVResponse hash] && hash.HashRevision == hash.CompactRevision, _ => Same)),
        new("3.6 says of HashKV up to which revision it hashed", Fields<V3.HashKVResponse>(reply => reply.HashRevision = 0)),
        new("the state names its version, and since 3.6 quota, storage and downgrade", Fields<V3.StatusResponse>(reply =>
        {
            reply.Version = reply.StorageVersion = "";
            reply.DbSizeQuota = 0;
            reply.DowngradeInfo = null;
        })),
    ];

    /// <summary>Null: only listed differences.</summary>
    public static (Answer Theirs, Answer Ours)? Between(Step step, Answer theirs, Answer ours)
    {
        if (theirs == ours)
            return null;
        var (their, our) = (theirs, ours);
        foreach (var difference in All)
            (their, our) = difference.Overlook(step, their, our);
        return their == our ? null : (theirs, ours);
    }

    /// <summary>
    /// 3.6 refuses permissions for invalid ranges, and checks the user of a transaction with only nested operations; 3.4 does neither. Keys
    /// of more than 64 KiB are refused, and so is every transaction that could write a key twice at one revision. All versions of etcd miss
    /// a delete to the end of the store, and a put in one nested transaction under a delete in a later one. This is intended, and
    /// afterwards the stores differ.
    /// </summary>
    public static bool PartWays(Step step, Answer theirs, Answer ours) =>
        (step is CallStep call && IsTooLongKey(call, ours) && Writes(call) && theirs.Code == 0)
        || (step is CallStep { Request: V3.TxnRequest asked } && (IsUnknownCaller(ours) || ours.Text == Denied) && theirs.Code == 0 && HasNested(asked))
        || (step is CallStep { Request: V3.AuthRoleGrantPermissionRequest } && ours.Text == InvalidManagement && theirs.Code == 0)
        || (step is CallStep { Request: V3.TxnRequest transaction } && ours.Text == "etcdserver: duplicate key given in txn request" && theirs.Text != ours.Text && (IsForgotten(transaction.Success) || IsForgotten(transaction.Failure)));

    private static bool IsUnknownCaller(Answer answer) =>
        answer.Text is "etcdserver: user name is empty" or "etcdserver: invalid auth token";

    // Lutra's message for a refused read differs.
    private static bool IsTooLongKey(CallStep call, Answer ours) =>
        (ours.Text is TooLarge or "lutra: A key can have at most 65536 bytes." || (ours.Code == 8 && ours.Text.StartsWith("A key has ", StringComparison.Ordinal))) && HasLongKey(call.Request);

    private static bool Writes(CallStep call) => call.Request is V3.PutRequest or V3.DeleteRangeRequest or V3.TxnRequest;

    private static bool HasLongKey(IMessage request) => request.Descriptor.Fields.InFieldNumberOrder().Any(field => field.Accessor.GetValue(request) switch
    {
        ByteString bytes => field.Name is "key" or "range_end" && bytes.Length > LutraLimits.KeySizeBytesMax,
        IMessage inner => HasLongKey(inner),
        System.Collections.IList list => list.OfType<IMessage>().Any(HasLongKey),
        _ => false,
    });

    private static bool HasNested(V3.TxnRequest transaction) => transaction.Success.Concat(transaction.Failure).Any(operation => operation.RequestTxn is not null);

    private static bool IsForgotten(IEnumerable<V3.RequestOp> branch) => branch.Any(operation =>
        operation.RequestDeleteRange is { RangeEnd: [0] } || operation.RequestTxn is not null);

    /// <summary>
    /// A delete at exactly the compacted revision: 3.6 and 3.4.34 keep it for watches that start there, 3.4.23 only until it has removed
    /// the compacted data.
    /// </summary>
    public static bool IsDeleteAt(long floor, V3.Event change) => change.Type == V3.Event.Types.EventType.Delete && change.Kv.ModRevision == floor;

    /// <summary>
    /// Since 3.4.25 there is no progress while a watch of the stream starts at a future revision. 3.4.23 reports the store's revision all
    /// the same.
    /// </summary>
    public static bool SaysNoProgress(V3.WatchCreateRequest create, long revision) => create.StartRevision > revision;

    private static Func<Step, Answer, Answer, (Answer, Answer)> When(Func<Step, Answer, Answer, bool> concerns, Func<Answer, Answer> reduce) =>
        (step, theirs, ours) => concerns(step, theirs, ours) ? (reduce(theirs), reduce(ours)) : (theirs, ours);

    private static Func<Step, Answer, Answer, (Answer, Answer)> Fields<T>(Action<T> clear)
        where T : class, IMessage<T>
    {
        return (_, theirs, ours) => (Clear(theirs), Clear(ours));

        Answer Clear(Answer answer) => answer.Replies is [T]
            ? answer with
            {
                Replies = [.. answer.Replies.Cast<T>().Select(reply =>
                {
                    var copy = reply.Clone();
                    clear(copy);
                    return copy;
                })],
            }
            : answer;
    }
}
