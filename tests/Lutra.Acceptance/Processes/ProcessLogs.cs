using System.Runtime.CompilerServices;

namespace Lutra.Acceptance.Processes;

/// <summary>Adds the end of each process's output to the output of its test, which is shown if the test fails.</summary>
internal static class ProcessLogs
{
    private const int LengthMax = 3000;

    [ModuleInitializer]
    internal static void Install() => LutraProcess.Ended += Write;

    private static void Write(LutraProcess process)
    {
        var output = process.Output;
        var command = process.Command[..Math.Min(process.Command.Length, LengthMax)];
        try
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"$ {command}\n{output[Math.Max(0, output.Length - LengthMax)..]}");
        }
        catch (InvalidOperationException)
        {
            // The process belongs to a fixture, and its first test is over.
        }
    }
}
