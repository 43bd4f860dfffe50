using System.Diagnostics;
using Lutra.Cli.Commands.Help;

namespace Lutra.Cli.Tests;

public sealed class CompletionTests
{
    [Theory]
    [InlineData("sn", "snapshot")]
    [InlineData("snapshot ", "inspect restore save")]
    [InlineData("member add --pro", "--promotion")]
    [InlineData("member add --promotion ", "automatic manual")]
    [InlineData("get a -o j", "json")]
    [InlineData("completion p", "powershell")]
    [InlineData("get name", "")]
    [InlineData("--nothing", "")]
    public void Commands_options_and_their_values_are_completed(string typed, string expected)
    {
        var found = CompletionCommand.Words(CommandLine.Root(), typed.Split(' '));
        Assert.Equal(expected, string.Join(' ', found));
    }

    [Theory]
    [InlineData("bash", "-n")]
    [InlineData("zsh", "-n")]
    [InlineData("fish", "--no-execute")]
    public void The_completion_script_is_valid_in_its_shell(string shell, string check)
    {
        Tools.Require(shell);
        var start = new ProcessStartInfo(shell, [check]) { RedirectStandardInput = true, RedirectStandardError = true };
        start.Environment["LC_ALL"] = "C"; // Bash warns if the user's locale is not installed.
        using var run = Process.Start(start)!;
        run.StandardInput.Write(CompletionCommand.ScriptFor(shell));
        run.StandardInput.Close();
        Assert.Equal("", run.StandardError.ReadToEnd());
        run.WaitForExit();
        Assert.Equal(0, run.ExitCode);
    }

    [Fact]
    public void Bash_takes_the_output_of_lutra_as_text()
    {
        Tools.Require("bash");
        using var run = Process.Start(new ProcessStartInfo("bash") { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        run.StandardInput.Write($$"""
            {{CompletionCommand.ScriptFor("bash")}}
            lutra() { printf '%s\n' "$2" '$(id) *'; }
            COMP_LINE='lutra get a --local' COMP_POINT=11
            _lutra lutra a
            echo "${COMPREPLY[@]}"
            """);
        run.StandardInput.Close();
        Assert.Equal("--line=lutra get a $(id) *", run.StandardOutput.ReadToEnd().Trim());
    }
}
