using Lutra.Protocol.Http;
using static Lutra.Protocol.Etcd.GrpcStatusCode;

namespace Lutra.Protocol.Etcd;

/// <summary>An error of etcd's API. Clients match on both code and text, so neither may change.</summary>
/// <param name="Problem">Its equivalent among the <see cref="ProblemCodes"/>; null: clients go by the status code.</param>
internal sealed record EtcdError(GrpcStatusCode Code, string Message, string? Problem = null);

/// <summary>etcd's errors, for the server that sends them and the client that reads them.</summary>
internal static class EtcdErrors
{
    private static readonly List<EtcdError> equivalents = [];

    public static readonly EtcdError KeyNotFound = Add(InvalidArgument, "etcdserver: key not found", ProblemCodes.KeyNotFound);
    public static readonly EtcdError TooManyOperations =
        Add(InvalidArgument, "etcdserver: too many operations in txn request", ProblemCodes.TooLarge);
    public static readonly EtcdError RequestTooLarge = Add(InvalidArgument, "etcdserver: request is too large", ProblemCodes.TooLarge);
    public static readonly EtcdError Compacted =
        Add(OutOfRange, "etcdserver: mvcc: required revision has been compacted", ProblemCodes.Compacted);
    public static readonly EtcdError FutureRevision =
        Add(OutOfRange, "etcdserver: mvcc: required revision is a future revision", ProblemCodes.FutureRevision);
    public static readonly EtcdError NoSpace = Add(ResourceExhausted, "etcdserver: mvcc: database space exceeded", ProblemCodes.NoSpace);
    public static readonly EtcdError Corrupt = Add(DataLoss, "etcdserver: corrupt cluster", ProblemCodes.Corrupt);
    public static readonly EtcdError TooManyRequests = Add(ResourceExhausted, "etcdserver: too many requests", ProblemCodes.Overloaded);
    public static readonly EtcdError LeaseNotFound = Add(NotFound, "etcdserver: requested lease not found", ProblemCodes.LeaseNotFound);
    public static readonly EtcdError LeaseExists = Add(FailedPrecondition, "etcdserver: lease already exists", ProblemCodes.LeaseExists);
    public static readonly EtcdError PeerUrlExists =
        Add(FailedPrecondition, "etcdserver: Peer URLs already exists", ProblemCodes.MemberExists);
    public static readonly EtcdError MemberIdExists =
        Add(FailedPrecondition, "etcdserver: member ID already exist", ProblemCodes.MemberExists);
    public static readonly EtcdError MemberNotFound = Add(NotFound, "etcdserver: member not found", ProblemCodes.MemberNotFound);
    public static readonly EtcdError AuthNotEnabled =
        Add(FailedPrecondition, "etcdserver: authentication is not enabled", ProblemCodes.AuthNotEnabled);
    public static readonly EtcdError PermissionDenied =
        Add(GrpcStatusCode.PermissionDenied, "etcdserver: permission denied", ProblemCodes.Denied);
    public static readonly EtcdError UserEmpty = Add(InvalidArgument, "etcdserver: user name is empty", ProblemCodes.UserRequired);
    public static readonly EtcdError RootUserNotExist =
        Add(FailedPrecondition, "etcdserver: root user does not exist", ProblemCodes.RootUserMissing);
    public static readonly EtcdError RootRoleNotExist =
        Add(FailedPrecondition, "etcdserver: root user does not have root role", ProblemCodes.RootRoleMissing);
    public static readonly EtcdError UserAlreadyExist =
        Add(FailedPrecondition, "etcdserver: user name already exists", ProblemCodes.UserExists);
    public static readonly EtcdError UserNotFound = Add(FailedPrecondition, "etcdserver: user name not found", ProblemCodes.UserNotFound);
    public static readonly EtcdError RoleAlreadyExist =
        Add(FailedPrecondition, "etcdserver: role name already exists", ProblemCodes.RoleExists);
    public static readonly EtcdError RoleNotFound = Add(FailedPrecondition, "etcdserver: role name not found", ProblemCodes.RoleNotFound);
    public static readonly EtcdError AuthFailed =
        Add(InvalidArgument, "etcdserver: authentication failed, invalid user ID or password", ProblemCodes.LoginFailed);
    public static readonly EtcdError NoPasswordUser =
        Add(Unknown, "auth: authentication failed, password was given for no password user", ProblemCodes.LoginFailed);
    public static readonly EtcdError RoleNotGranted =
        Add(FailedPrecondition, "etcdserver: role is not granted to the user", ProblemCodes.RoleNotGranted);
    public static readonly EtcdError PermissionNotGranted =
        Add(FailedPrecondition, "etcdserver: permission is not granted to the role", ProblemCodes.PermissionNotGranted);
    public static readonly EtcdError InvalidAuthToken = Add(Unauthenticated, "etcdserver: invalid auth token", ProblemCodes.InvalidToken);
    public static readonly EtcdError InvalidAuthManagement =
        Add(InvalidArgument, "etcdserver: invalid auth management", ProblemCodes.AuthChangeRefused);
    public static readonly EtcdError AuthOldRevision =
        Add(InvalidArgument, "etcdserver: revision of auth store is old", ProblemCodes.AuthRevisionOld);

    // etcd sends these before it proposes anything, so another member can be tried.
    public static readonly EtcdError NoLeader = Add(Unavailable, "etcdserver: no leader", ProblemCodes.Unavailable);
    public static readonly EtcdError NotLeader = Add(FailedPrecondition, "etcdserver: not leader", ProblemCodes.Unavailable);
    public static readonly EtcdError NotSupportedForLearner =
        Add(FailedPrecondition, "etcdserver: rpc not supported for learner", ProblemCodes.Unavailable);

    public static readonly EtcdError EmptyKey = new(InvalidArgument, "etcdserver: key is not provided");
    public static readonly EtcdError ValueProvided = new(InvalidArgument, "etcdserver: value is provided");
    public static readonly EtcdError LeaseProvided = new(InvalidArgument, "etcdserver: lease is provided");
    public static readonly EtcdError DuplicateKey = new(InvalidArgument, "etcdserver: duplicate key given in txn request");
    public static readonly EtcdError InvalidSortOption = new(InvalidArgument, "etcdserver: invalid sort option");
    public static readonly EtcdError LeaseTtlTooLarge = new(OutOfRange, "etcdserver: too large lease TTL");
    public static readonly EtcdError BadMemberUrls = new(InvalidArgument, "etcdserver: given member URLs are invalid");
    public static readonly EtcdError MemberNotLearner = new(FailedPrecondition, "etcdserver: can only promote a learner member");
    public static readonly EtcdError LearnerNotReady =
        new(FailedPrecondition, "etcdserver: can only promote a learner member which is in sync with leader");
    public static readonly EtcdError TooManyLearners = new(FailedPrecondition, "etcdserver: too many learner members in cluster");
    public static readonly EtcdError NotEnoughStartedMembers =
        new(FailedPrecondition, "etcdserver: re-configuration failed due to not enough started members");
    public static readonly EtcdError Unhealthy = new(Unavailable, "etcdserver: unhealthy cluster");
    public static readonly EtcdError LeaderChanged = new(Unavailable, "etcdserver: leader changed");
    public static readonly EtcdError Stopped = new(Unavailable, "etcdserver: server stopped");
    public static readonly EtcdError Timeout = new(Unavailable, "etcdserver: request timed out");
    public static readonly EtcdError BadLeaderTransferee = new(FailedPrecondition, "etcdserver: bad leader transferee");
    public static readonly EtcdError RoleEmpty = new(InvalidArgument, "etcdserver: role name is empty");
    public static readonly EtcdError PermissionNotGiven = new(InvalidArgument, "etcdserver: permission not given");
    public static readonly EtcdError WrongDowngradeVersion = new(InvalidArgument, "etcdserver: wrong downgrade target version format");
    public static readonly EtcdError InvalidDowngradeTarget = new(InvalidArgument, "etcdserver: invalid downgrade target version");
    public static readonly EtcdError DeadlineExceeded = new(GrpcStatusCode.DeadlineExceeded, "context deadline exceeded");

    /// <summary>The first error that is equivalent to one of the <see cref="ProblemCodes"/>, or null.</summary>
    public static EtcdError? OfProblem(string code) => equivalents.Find(error => error.Problem == code);

    /// <summary>The error with this text if it has an equivalent, or null.</summary>
    public static EtcdError? OfMessage(string message) => equivalents.Find(error => error.Message == message);

    private static EtcdError Add(GrpcStatusCode code, string message, string problem)
    {
        equivalents.Add(new EtcdError(code, message, problem));
        return equivalents[^1];
    }
}
