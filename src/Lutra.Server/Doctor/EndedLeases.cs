namespace Lutra.Server.Doctor;

/// <summary>Takes the leases that have ended off their clients' counts. It reads the tables, so no report waits for it.</summary>
internal sealed class EndedLeases
{
    private Task forgetting = Task.CompletedTask;

    /// <summary>Begins a pass, unless one is running.</summary>
    public void Forget(LutraNode node)
    {
        if (forgetting.IsCompleted)
            forgetting = Task.Run(() => ForgetAll(node));
    }

    private static void ForgetAll(LutraNode node)
    {
        try
        {
            foreach (var leases in node.Clients.Loads.All.Select(load => load.Leases).Where(leases => leases.Count > 0))
            {
                // Taken before the view, which therefore has all of their grants.
                var sample = leases.Sample();
                using var view = node.Host.PinDetached();
                leases.Forget(node.Host.Damage.Read(view, pinned => sample.Where(lease => pinned.Lease(lease) is null).ToHashSet()));
            }
        }
        catch (LutraException)
        {
            // The node has stopped or is being repaired. The next pass tries again.
        }
    }
}
