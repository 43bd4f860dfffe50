using System.Diagnostics;
using System.Globalization;
using Lutra.Cli.Commands.Serve;

namespace Lutra.Cli.Tests.Serve;

public sealed class OpenFilesTests
{
    [Fact]
    public async Task The_soft_limit_is_raised_to_the_hard_one()
    {
        Tools.Require("prlimit");
        var hard = Limits().Hard;
        await Process.RunAsync("prlimit", [$"--pid={Environment.ProcessId}", $"--nofile={hard - 1}:"]);
        Assert.Equal((hard - 1, hard), Limits());
        OpenFiles.RaiseLimit();
        Assert.Equal((hard, hard), Limits());
    }

    private static (long Soft, long Hard) Limits()
    {
        var words = File.ReadLines("/proc/self/limits").First(line => line.StartsWith("Max open files", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return (long.Parse(words[3], CultureInfo.InvariantCulture), long.Parse(words[4], CultureInfo.InvariantCulture));
    }
}
