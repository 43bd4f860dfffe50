namespace Lutra.Simulation.Runs.Faults;

/// <summary>A fault that recurs. Its frequency is drawn once, between two bounds.</summary>
internal abstract class RecurringFault : Fault
{
    // On a healthy cluster. Clients are released this long before a strike at most, so that it meets requests at every stage.
    private static readonly TimeSpan requestTakes = TimeSpan.FromMilliseconds(3);

    private readonly TimeSpan mean;

    protected RecurringFault(FaultContext context, string name, TimeSpan oftenest, TimeSpan seldomest)
        : base(context, name) => mean = context.Area.DrawInterval(oftenest, seldomest, Random);

    public override void Start() => Wait();

    public abstract override void Strike();

    private void Wait() => Context.Scheduler.After(mean * (0.1 + (1.8 * Random.NextDouble())), () =>
    {
        Context.Budget.Rush();
        Context.Later(requestTakes * Random.NextDouble(), () =>
        {
            Strike();
            Wait();
        });
    });
}
