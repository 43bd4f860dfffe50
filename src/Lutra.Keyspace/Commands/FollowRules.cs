using System.Text;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;

namespace Lutra.Keyspace.Commands;

/// <summary>Checks of <see cref="FollowCommand"/>s that need no state. What a source sends is not trusted.</summary>
internal static class FollowRules
{
    /// <summary>The most changes, leases or accounts of one command, so that the applier needs no slices.</summary>
    public const int ItemsMax = 1000;

    /// <summary>For the endpoints of the source and for reasons.</summary>
    public const int TextBytesMax = FollowRecord.TextBytesMax;

    /// <summary>Null if the command is valid.</summary>
    public static Refusal? Check(FollowCommand command) => command switch
    {
        AttachCommand attach => Require(IsText(attach.Source), "the endpoints are too long"),
        BeginCopyCommand copy => Require(IsText(copy.Reason), "the reason is too long"),
        DivergedCommand diverged => Require(IsText(diverged.Reason), "the reason is too long"),
        DiscardCommand discard => Require(IsText(discard.Reason), "the reason is too long"),
        GiveUpCommand giveUp => Require(IsText(giveUp.Reason), "the reason is too long"),
        EndCopyCommand end => Require(IsRevision(end.Revision) && end.Floor >= 0 && end.Floor <= end.Revision, "a revision is invalid"),
        ChangesCommand changes => Check(changes),
        LeasesCommand leases => Require(
            leases.Leases.Length <= ItemsMax
                && leases.Leases.All(one => one is { Lease: not 0, TtlSeconds: >= 0 and <= KeyspaceLimits.LeaseTtlSecondsMax }),
            "a lease has an invalid ID or time to live"),
        AccountsCommand accounts => Require(
            accounts.AuthRevision >= 1 && accounts.Users.Length + accounts.Roles.Length <= ItemsMax, "the users or roles are invalid"),
        RequestComparisonCommand or ComparedCommand or TakeoverCommand or SourceCompactedCommand or ThawedCommand or PromoteCommand => null,
    };

    private static Refusal? Check(ChangesCommand command)
    {
        if (!IsRevision(command.After) || !IsRevision(command.Complete) || command.Complete < command.After)
            return Invalid("a revision is invalid");
        if (command.Changes.Length > ItemsMax)
            return Invalid("there are too many changes at once");
        var last = command.After + 1;
        foreach (var change in command.Changes)
        {
            var version = change.Version;
            if (change.Key.Length is 0 or > KeyspaceLimits.KeyBytesMax)
            {
                return Invalid($"a key has {change.Key.Length} bytes, and the limit is {KeyspaceLimits.KeyBytesMax}. "
                    + "Delete it there, and compact at a later revision than that of the deletion");
            }

            if (change.IsVanished && version.IsTombstone)
                continue;
            if (version.ModRevision < last || version.ModRevision > command.Complete + 1 || version.Sub >= ForeignChange.VanishedSub)
                return Invalid($"a change of revision {version.ModRevision} is out of order");
            if (!version.IsTombstone && (version.CreateRevision < 1 || version.CreateRevision > version.ModRevision || version.Version < 1))
                return Invalid($"a key of revision {version.ModRevision} has inconsistent revisions");
            last = version.ModRevision;
        }

        return null;
    }

    private static bool IsRevision(long revision) => revision is >= 1 and <= RevisionClock.RevisionMax;

    private static bool IsText(string text) => Encoding.UTF8.GetByteCount(text) <= TextBytesMax;

    private static Refusal? Require(bool holds, string fault) => holds ? null : Invalid(fault);

    private static Refusal Invalid(string fault) => new(LutraError.InvalidArgument, $"The source's data cannot be applied: {fault}.");
}
