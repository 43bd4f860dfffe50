using Lutra.Cli.Output;
using Lutra.Simulation.Reports;
using Lutra.Simulation.Runs;

namespace Lutra.Cli.Commands.Sim;

/// <summary>Writes a folder with reports for each failed seed.</summary>
internal static class SimReports
{
    /// <summary>The maximum number of reports per session.</summary>
    public const int Max = 5;

    /// <param name="scenario">The scenario of the report; may be a smaller one than <paramref name="found"/>.</param>
    public static void Write(string folder, Scenario found, Scenario scenario)
    {
        var path = Path.Combine(folder, $"seed-{found.Seed}");
        var report = FailureReport.Of(found, scenario);
        try
        {
            Directory.CreateDirectory(path);
            File.WriteAllText(Path.Combine(path, "report.txt"), report.Text);
            File.WriteAllText(Path.Combine(path, "history.html"), report.Page);
            ErrorOutput.Hint($"seed {found.Seed}: report in {Path.Combine(path, "report.txt")}, history in {Path.Combine(path, "history.html")}");
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            ErrorOutput.Write($"The report of seed {found.Seed} could not be written: {refused.Message}");
        }
    }
}
