namespace Lutra.Simulation.Runs.Faults;

/// <summary>All faults of a run, with an occasional storm: for one second all of them strike at once.</summary>
internal sealed class FaultInjector(FaultContext context)
{
    private static readonly TimeSpan stormLength = TimeSpan.FromSeconds(1);
    private readonly Fault[] faults =
        [.. context.Scenario.Faults.Except(Mistakes.MistakeCatalogue.Names).Select(name => FaultCatalogue.Create(name, context))];
    private readonly Random random = context.Scheduler.RandomFor("storms");

    public void Start()
    {
        foreach (var fault in faults)
            fault.Start();
        if (faults.Length > 0)
            WaitForStorm();
    }

    public void Heal()
    {
        context.IsOver = true;
        foreach (var fault in faults)
            fault.Heal();
        context.Network.HealAll();
        context.Network.Faults = Network.NetworkFaults.None;
    }

    private void WaitForStorm() => context.Later(TimeSpan.FromSeconds(random.Next(5, 60)), () =>
    {
        context.Note(null, "storm");
        foreach (var fault in faults)
            context.Later(stormLength * random.NextDouble(), fault.Strike);
        WaitForStorm();
    });
}
