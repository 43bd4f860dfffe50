using System.Text.Json.Nodes;

namespace Lutra.Cli.Tests.Harness;

public sealed class ResultChannelTests
{
    private const string ChildVariable = "RESULT_CHANNEL_CHILD";

    [Fact]
    [CheckTier]
    public async Task The_runner_can_read_the_result_of_a_test_that_writes_to_standard_output()
    {
        if (Environment.GetEnvironmentVariable(ChildVariable) is not null)
        {
            using var standardOutput = Console.OpenStandardOutput();
            standardOutput.Write("an unfinished line"u8);
            return;
        }

        Assert.SkipWhen(OperatingSystem.IsWindows(), "It needs sh.");
        var output = await LutraProcess.SucceedAsync(
            "sh", "-c", $"{ChildVariable}=1 dotnet \"$0\" -automated -class {GetType().FullName} 2>/dev/null", GetType().Assembly.Location);

        var messages = output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!);
        Assert.Single(messages, message => (string?)message["$type"] == "test-passed");
    }
}
