using System.Globalization;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Recording;

namespace Lutra.Simulation.Workloads.Permissions;

/// <summary>
/// A user with its own key, whose access comes and goes, by name, by token or by an expired token. Once an administrator has been told that
/// a permission was revoked, the revocation holds at every node, however far it is behind: nothing is written (A1) or read (A5), an expired
/// token is refused (A4), and so is a delayed write from before (A3). What was granted is allowed (A2), and nothing more (A6).
/// </summary>
/// <param name="auth">Whether authentication is enabled.</param>
internal sealed class PermissionClient(WorkloadContext context, int number, AuthStatus auth, Action<string> violated)
    : SequentialClient(context, $"permission client {number}")
{
    // Passwords are not hashed in the simulator. What matters is that a new password ends the user's tokens.
    private const string Hash = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";
    private const string TokenLetters = "abcdefghijklmnopqrstuvwxyz";

    private readonly Queue<AuthCommand> toDo = new();
    private int generation;
    private ExpectedAccess user = new(auth, new Permission(PermissionKind.ReadWrite, KeyRange.Single(ReadOnlyMemory<byte>.Empty)));
    private (int Epoch, string Value)? frozen;
    private long written;

    /// <summary>The numbers of writes by user name that were done and that were denied.</summary>
    public (int Done, int Denied) Writes { get; private set; }

    /// <summary>The numbers of writes with a valid token and with an expired one.</summary>
    public (int Good, int Over) Tokens { get; private set; }

    public static string NameOf(int number, int generation) => string.Create(CultureInfo.InvariantCulture, $"permission/{number}/{generation}");

    public override void ReadBack(IReadOnlyList<SimulatedNode> nodes) => ThroughEach(nodes, Check);

    protected override void SendNext(SimulatedNode node)
    {
        if (generation == 0)
            StartOver();
        if (toDo.TryPeek(out var next))
        {
            // A change that is already in effect is refused, which is as good.
            Write(node, next, response =>
            {
                if (response.IsUnknown)
                    StartOver();
                else if (response.IsDone || response.Error is LutraError.UserExists or LutraError.RoleExists or LutraError.PermissionNotGranted)
                    toDo.TryDequeue(out _);
                Continue();
            });
            return;
        }

        switch (Random.Next(14))
        {
            case 0 when !user.HasRole:
                Change(node, new GrantRoleCommand(Name, Name), () => (user.HasRole, frozen) = (true, null));
                break;
            case 0:
                Change(node, new GrantPermissionCommand(Name, user.Right), () => (user.HasRight, frozen) = (true, null));
                break;
            case 1:
                TakeAway(node);
                break;
            case 2:
                ChangeUser(node);
                break;
            case 3:
                Check(node, Continue);
                break;
            case < 6:
                Get(node);
                break;
            case < 8:
                TryForbidden(node);
                break;
            default:
                Put(node);
                break;
        }
    }

    private string Name => NameOf(number, generation);

    private byte[] Key => Encoding.UTF8.GetBytes(Name);

    private void StartOver()
    {
        generation++;
        frozen = null;
        // For the key alone, or for everything that begins with the key and a slash.
        user = new ExpectedAccess(auth, new Permission(
            Random.Next(2) == 0 ? PermissionKind.ReadWrite : Random.Next(2) == 0 ? PermissionKind.Read : PermissionKind.Write,
            Random.Next(2) == 0 ? KeyRange.Single(Key) : new KeyRange(Key, (byte[])[.. Key, (byte)'0'])));
        toDo.Clear();
        AuthCommand[] first = [new AddUserCommand("root", Hash, false), new GrantRoleCommand("root", "root")];
        AuthCommand[] own = [new AddUserCommand(Name, Hash, false), new AddRoleCommand(Name), new GrantRoleCommand(Name, Name)];
        foreach (var command in first.Concat(own))
            toDo.Enqueue(command);
    }

    // A user whose changes may still take effect is abandoned. Another user takes over.
    private void Change(SimulatedNode node, AuthCommand change, Action done) => Write(node, change, response =>
    {
        if (response.IsUnknown)
            StartOver();
        else if (response.IsDone)
            done();
        Continue();
    });

    private void TakeAway(SimulatedNode node)
    {
        switch (Random.Next(3))
        {
            case 0 when user.HasRight:
                Change(node, new RevokePermissionCommand(Name, user.Right.Range), () => user.HasRight = false);
                break;
            case 1 when user is { HasRole: true, IsGone: false }:
                Change(node, new RevokeRoleCommand(Name, Name), () => user.HasRole = false);
                break;
            default:
                // A new role with the same name is not granted to the user.
                Change(node, new DeleteRoleCommand(Name), () =>
                {
                    (user.HasRole, user.HasRight) = (false, false);
                    toDo.Enqueue(new AddRoleCommand(Name));
                });
                break;
        }
    }

    private void ChangeUser(SimulatedNode node)
    {
        if (user.IsGone && Random.Next(2) == 0)
        {
            StartOver();
            Continue();
        }
        else if (user.IsGone)
            Change(node, new AddUserCommand(Name, Hash, false), user.AddedAgain);
        else if (user.Token is null)
            LogIn(node);
        else if (Random.Next(3) == 0)
            Change(node, new DeleteUserCommand(Name), user.Deleted);
        else
            SetPassword(node);
    }

    private void SetPassword(SimulatedNode node)
    {
        var before = KnownBy(node);
        Change(node, new SetPasswordCommand(Name, Hash), () => user.PasswordChanged(before));
    }

    private static ulong KnownBy(SimulatedNode node) => node.Loop?.Replica?.Keyspace.Auth.Revision ?? 1;

    // As a node does after it has verified the password, or the one before.
    private void LogIn(SimulatedNode node)
    {
        var isOld = user.OldProof is not null && Random.Next(3) == 0;
        var seen = isOld ? user.OldProof!.Value : KnownBy(node);
        var draw = string.Create(12, Random, static (letters, random) => random.GetItems(TokenLetters, letters));
        Write(node, new GrantTokenCommand(Name, draw, seen), response =>
        {
            if (response.Result is GrantTokenResult granted)
            {
                if (isOld)
                    violated($"A4: {Name} got a token for a password that had been changed (at {Now})");
                user.LoggedIn(TokenText.WithRandomPart(granted.Token, draw));
            }

            Continue();
        });
    }

    private void Put(SimulatedNode node)
    {
        var (caller, isOver) = Show(node);
        var asked = auth.Now;
        var put = new PutOperation(Key, Encoding.UTF8.GetBytes((++written).ToString(CultureInfo.InvariantCulture)));
        Write(node, new WriteCommand(put), response =>
        {
            Verify(response, asked, isOver, user.MayWrite, "A1", "wrote");
            Writes = (Writes.Done + (response.IsDone ? 1 : 0), Writes.Denied + (response.Error == LutraError.Denied ? 1 : 0));
            Continue();
        }, caller: caller);
    }

    private void Get(SimulatedNode node)
    {
        var (caller, isOver) = Show(node);
        var asked = auth.Now;
        Read(node, new RangeOperation(Random.Next(2) == 0 ? user.Right.Range : KeyRange.Single(Key)), response =>
        {
            Verify(response, asked, isOver, user.MayRead, "A5", "read");
            Continue();
        }, caller);
    }

    private void TryForbidden(SimulatedNode node)
    {
        var (caller, _) = Show(node);
        var asked = auth.Now;
        var beyond = ForbiddenOperations.Draw(Random, Key);
        void Judged(Response response)
        {
            if (response.IsDone && auth.AreUsersAskedForSince(asked))
                violated($"A6: {Name} performed a forbidden operation through node {node.Label}: {OperationText.Of(beyond)} (at {Now})");
            Continue();
        }

        if (Random.Next(4) == 0)
            Read(node, new RangeOperation(ForbiddenOperations.RangeBeyond(Key)), Judged, caller);
        else
            Write(node, new WriteCommand(beyond), Judged, caller: caller);
    }

    private void Verify(Response response, AuthStatus.Moment asked, bool isOver, bool may, string promise, string did)
    {
        if (!auth.AreUsersAskedForSince(asked))
            return;
        if (response.IsDone && !may)
            violated($"{promise}: {Name} {did} a key without permission (at {Now})");
        else if (response.IsDone && isOver)
            violated($"A4: {Name} {did} with an invalidated token (at {Now})");
        else if (response.Error == LutraError.Denied && may && !isOver)
            violated($"A2: {Name} was denied access despite having permission (at {Now})");
    }

    // By token, if the node accepts it. Otherwise as verified at the node's current auth revision, or at an impossibly high one.
    private (Caller Caller, bool IsOver) Show(SimulatedNode node)
    {
        var replica = node.Loop!.Replica;
        var known = KnownBy(node);
        if (user.DrawToken(Random) is { } token && replica?.State.Tokens.Use(token.Text) is { } name)
        {
            Tokens = (Tokens.Good + (token.IsOver ? 0 : 1), Tokens.Over + (token.IsOver ? 1 : 0));
            return (Caller.User(name, known), token.IsOver);
        }

        if (user.IsTokenOver && Random.Next(8) == 0)
            user.ForgetToken();
        return (Caller.User(Name, Random.Next(2) == 0 ? known : ulong.MaxValue), false);
    }

    private void Check(SimulatedNode node, Action then)
    {
        var name = Name;
        var asked = auth.Now;
        var isFrozen = !user.MayWrite && toDo.Count == 0 && generation > 0;
        Read(node, new RangeOperation(KeyRange.Single(Key)), response =>
        {
            if (isFrozen && name == Name && auth.AreUsersAskedForSince(asked) && response.Result is RangeResult found)
            {
                var value = found.KeyValues.IsEmpty ? "none" : Encoding.UTF8.GetString(found.KeyValues[0].Value.Span);
                if (frozen?.Epoch != asked.Epoch)
                    frozen = (asked.Epoch, value);
                else if (frozen.Value.Value != value)
                    violated($"A3: {Name} holds {value}, and held {frozen.Value.Value} when the last write permission was revoked (on {node.Label} at {Now})");
            }

            then();
        });
    }
}
