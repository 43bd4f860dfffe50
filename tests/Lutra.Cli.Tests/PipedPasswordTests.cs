using System.Text;

namespace Lutra.Cli.Tests;

/// <summary>A piped password is the first line of standard input, and a value is the rest.</summary>
[CheckTier]
public sealed class PipedPasswordTests : IDisposable
{
    // In UTF-16, its third character has the byte of a line feed.
    private const string Password = "ab上海secret";

    private readonly string folder = Directory.CreateTempSubdirectory("lutra-piped-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task It_is_read_whole_and_the_value_after_it_is_unchanged()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "It needs sh.");
        var address = $"localhost:{LoopbackPorts.Next()}";
        using var node = LutraProcess.Start(
            "serve", $"--addr={address}", $"--dir={folder}", "--until-input-ends", $"--initial-root-password={Password}");
        await node.UntilOutputAsync("Enabled authentication");

        Assert.Matches("^ff000afe(0a)?$", await PutAsync([.. Encoding.UTF8.GetBytes($"{Password}\r\n"), 0xff, 0x00, 0x0a, 0xfe]));
        foreach (var encoding in new[] { Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            byte[] line = [.. encoding.Preamble, .. encoding.GetBytes($"{Password}\r\n")];
            Assert.Matches("^6f74746572(0a)?$", await PutAsync([.. line, .. "otter"u8]));
        }

        // Returns the stored value in hexadecimal, perhaps with the line feed that get adds.
        async Task<string> PutAsync(byte[] input)
        {
            var file = Path.Combine(folder, "input");
            await File.WriteAllBytesAsync(file, input);
            var script = "\"$@\" put name - --user root <\"$0\" >/dev/null && \"$@\" get name --user root <\"$0\" | od -An -tx1";
            string[] shell = ["env", $"LUTRA_ENDPOINTS={address}", "LUTRA_TIMEOUT=60", "sh", "-c", script, file];
            var printed = await LutraProcess.SucceedAsync([.. shell, .. LutraProcess.Program]);
            return printed.Trim().Replace(" ", "", StringComparison.Ordinal);
        }
    }
}
