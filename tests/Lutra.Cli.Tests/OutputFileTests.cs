using System.Diagnostics;
using Lutra.Cli.Output;

namespace Lutra.Cli.Tests;

public sealed class OutputFileTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-output-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("-")]
    [InlineData("/dev/stdout")]
    [InlineData("/dev/null")]
    [InlineData("/dev/fd/7")]
    public void Standard_output_pipes_and_devices_are_streams(string path)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The paths are those of Linux.");
        Assert.True(OutputFile.IsStream(path));
        Assert.False(OutputFile.IsStream(Path.Combine(folder, "new")));
    }

    [Fact]
    public async Task A_link_keeps_pointing_to_its_file()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Symbolic links need a privilege.");
        var (link, file) = (Path.Combine(folder, "link"), Path.Combine(folder, "file"));
        File.CreateSymbolicLink(link, "file");
        await OutputFile.WriteAsync(Path.GetRelativePath(Environment.CurrentDirectory, link), async output => await output.WriteAsync("1"u8.ToArray()));
        Assert.Equal(("file", "1"), (new FileInfo(link).LinkTarget, File.ReadAllText(file)));
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        await OutputFile.WriteAsync(link, async output => await output.WriteAsync("2"u8.ToArray()));
        Assert.Equal("2", File.ReadAllText(file));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public async Task Only_its_owner_can_read_a_new_file_even_while_it_is_written()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no such permissions.");
        var file = Path.Combine(folder, "file");
        File.WriteAllText($"{file}.unfinished", "left by a crash");
        await OutputFile.WriteAsync(file, _ => Task.Run(AssertPrivate));
        AssertPrivate();

        void AssertPrivate() => Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite, Assert.Single(new DirectoryInfo(folder).GetFiles()).UnixFileMode);
    }

    [Fact]
    public async Task A_failed_write_leaves_the_old_file()
    {
        var file = Path.Combine(folder, "file");
        File.WriteAllText(file, "old");
        await Assert.ThrowsAsync<InvalidOperationException>(() => OutputFile.WriteAsync(file, _ => throw new InvalidOperationException()));
        Assert.Equal(("old", 1), (File.ReadAllText(file), Directory.GetFiles(folder).Length));
    }

    [Theory]
    [InlineData("077", "600")]
    [InlineData("002", "664")]
    public void New_certificates_follow_the_umask_and_keys_are_private(string umask, string mode)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "lutra.dll");
        Run($"umask {umask}; dotnet '{program}' cert init 1=localhost --dir .");
        Assert.Equal($"{mode}\n{mode}\n600\n", Run("stat -c %a 1.crt 1.conf 1.key"));
    }

    [Fact]
    public async Task A_replaced_file_keeps_its_mode_and_owner_unless_it_is_a_secret()
    {
        Run("touch text export key; chmod 640 *" + (Environment.IsPrivilegedProcess ? "; chown 12:34 *" : ""));
        var before = Run("stat -c %a:%u:%g text export");
        OutputFile.WriteText(Path.Combine(folder, "text"), "new", isSecret: false);
        OutputFile.WriteText(Path.Combine(folder, "key"), "new", isSecret: true);
        await OutputFile.WriteAsync(Path.Combine(folder, "export"), _ => Task.CompletedTask);
        Assert.Equal((before, "600\n"), (Run("stat -c %a:%u:%g text export"), Run("stat -c %a key")));
    }

    private string Run(string script)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The commands are those of Linux.");
        var start = new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = folder, RedirectStandardOutput = true };
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
        return output;
    }
}
