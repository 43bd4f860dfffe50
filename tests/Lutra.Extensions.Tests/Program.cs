using Lutra.Extensions.Tests.Nodes;
using Xunit.Runner.InProc.SystemConsole;

namespace Lutra.Extensions.Tests;

/// <summary>Runs the tests, or an app that one of them starts as a process.</summary>
internal static class Program
{
    public static Task<int> Main(string[] args) => args switch
    {
        [nameof(SignalTests), var moment, .. var rest] => SignalTests.RunAppAsync(moment, rest),
        [nameof(ShortageTests), var folder, .. var addresses] => ShortageTests.RunAppAsync(folder, addresses),
        _ => ConsoleRunner.Run(args),
    };
}
