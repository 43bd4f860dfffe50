using System.Globalization;

namespace Lutra.Acceptance.Faults;

/// <summary>Writes a measured value to the test's output, and appends it to the file that LUTRA_FAULT_FIGURES names.</summary>
internal sealed class Figures(string test, int? seed = null)
{
    private static readonly Lock gate = new();

    private readonly List<TimeSpan> waits = [];

    /// <summary>How long writes were not possible.</summary>
    public void Waited(TimeSpan time) => waits.Add(time);

    public void Tell(string what)
    {
        var sorted = waits.Order().ToArray();
        string At(double share) => string.Create(CultureInfo.InvariantCulture, $"{sorted[(int)((sorted.Length - 1) * share)].TotalSeconds:0.00} s");
        var writable = sorted.Length > 0 ? $" Writable again after p50 {At(0.5)}, p99 {At(0.99)}, at most {At(1)} ({sorted.Length} times)." : "";
        var line = $"{test}: {what}{writable} Seed {seed ?? Amount.Seed}.";
        TestContext.Current.TestOutputHelper?.WriteLine(line);
        if (Environment.GetEnvironmentVariable("LUTRA_FAULT_FIGURES") is { Length: > 0 } path)
        {
            lock (gate)
                File.AppendAllText(path, line + Environment.NewLine);
        }
    }
}
