namespace Lutra.Simulation.Workloads.Permissions;

/// <summary>
/// Authentication is enabled, and each client is a user whose permissions, roles, password and tokens change while it reads and writes
/// (pitfall K06). All other workloads act as the embedding program.
/// </summary>
internal sealed class PermissionWorkload : Workload
{
    public const string Title = "permissions";

    public PermissionWorkload(WorkloadContext context)
        : base(Title)
    {
        var auth = new AuthStatus();
        AddClient(new AuthSwitch(context, auth));
        Clients = AddClients(context.Clients, number => new PermissionClient(context, number, auth, Violated));
    }

    public IReadOnlyList<PermissionClient> Clients { get; }

    public override long Done => Clients.Sum(client => client.Done);

    public override long Unknown => Clients.Sum(client => client.Unknown);
}
