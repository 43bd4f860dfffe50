using Lutra.Keyspace.Commands;
using Lutra.Simulation.Cluster;
using Lutra.Simulation.Machine.Scheduling;

namespace Lutra.Simulation.Workloads.Permissions;

/// <summary>
/// Puts a key that belongs to nobody, and enables authentication. In some scenarios it also disables and enables it again while clients
/// work.
/// </summary>
internal sealed class AuthSwitch : SequentialClient
{
    // A new store has none.
    private const string Hash = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";

    private readonly AuthStatus auth;
    private readonly TimeSpan? staysFor;
    private int step;
    private bool wantsOn = true;

    public AuthSwitch(WorkloadContext context, AuthStatus auth)
        : base(context, "permissions, switch")
    {
        this.auth = auth;
        if (Random.Next(2) == 0)
            staysFor = Random.LogUniform(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));
    }

    protected override bool IsFinished => staysFor is null && !wantsOn;

    protected override void SendNext(SimulatedNode node)
    {
        Command[] first =
        [
            new AddUserCommand("root", Hash, false), new GrantRoleCommand("root", "root"),
            new GrantLeaseCommand(ForbiddenOperations.Lease, 3600), new WriteCommand(new PutOperation(ForbiddenOperations.Key, "not theirs"u8.ToArray(), ForbiddenOperations.Lease)),
        ];
        if (step < first.Length)
        {
            Write(node, first[step], response =>
            {
                step += response.IsDone || response.Error is LutraError.UserExists or LutraError.LeaseExists ? 1 : 0;
                Continue();
            });
            return;
        }

        Switch(node, wantsOn);
    }

    private void Switch(SimulatedNode node, bool on)
    {
        auth.SwitchAsked();
        Write(node, on ? new EnableAuthCommand() : new DisableAuthCommand(), response =>
        {
            if (response.IsUnknown)
                auth.SwitchUnknown();
            if (response.IsDone)
            {
                auth.Switched(on);
                wantsOn = !on;
            }

            if (response.IsDone && staysFor is { } stays)
                ContinueAfter(stays * (on ? 1 : 0.2));
            else
                Continue();
        });
    }
}
