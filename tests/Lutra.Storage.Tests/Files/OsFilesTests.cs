using Lutra.Storage.Files;

namespace Lutra.Storage.Tests.Files;

public sealed class OsFilesTests : FilesContract, IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-files-").FullName;

    public OsFilesTests()
    {
        Files = new OsFiles(Path.Combine(folder, "data"));
        OtherFiles = new OsFiles(Path.Combine(folder, "data"));
    }

    // Assert.Skip throws through reflection, which the runtime does not survive under Wine 8.
    public static bool IsLinux => OperatingSystem.IsLinux();

    public static bool IsUnix => !OperatingSystem.IsWindows();

    public static bool IsUnprivileged => IsUnix && Environment.UserName != "root";

    private protected override IFiles Files { get; }

    private protected override IFiles OtherFiles { get; }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    protected override void Settle()
    {
        // A real disk completes before Submit returns.
    }

    [Fact(Skip = "Windows has no modes.", SkipUnless = nameof(IsUnix))]
    public void Files_and_folders_are_their_owners_alone()
    {
        Files.CreateDirectory("x");
        Files.Create("x/a").Dispose();
        using var held = Files.Lock("lock");
        var (data, sub) = (Path.Combine(folder, "data"), Path.Combine(folder, "data", "x"));
        Assert.Equal("UserExecute, UserWrite, UserRead", ModeOf(data));
        Assert.Equal("UserExecute, UserWrite, UserRead", ModeOf(sub));
        Assert.Equal("UserWrite, UserRead", ModeOf(Path.Combine(sub, "a")));
        Assert.Equal("UserWrite, UserRead", ModeOf(Path.Combine(data, "lock")));
    }

    [Fact(Skip = "Needs /dev.", SkipUnless = nameof(IsLinux))]
    public void D01_X01_an_error_of_a_sync_is_seen()
    {
        // The kernel returns EINVAL for a sync of this device, but FileStream.Flush(true) succeeds (pitfall X01).
        using var file = new OsFiles("/dev").Open("null", writable: true);
        var error = Assert.Throws<DiskException>(file.Sync);
        Assert.Equal("fdatasync of /dev/null failed: Invalid argument (error 22)", error.Message);
    }

    [Fact(Skip = "Needs /proc.", SkipUnless = nameof(IsLinux))]
    public void X02_a_folder_is_synced_and_an_error_of_that_is_seen()
    {
        Files.CreateDirectory("x");
        Files.SyncDirectory("x");
        Assert.Throws<DiskException>(() => Files.SyncDirectory("y"));
        // It cannot be synced, and the kernel says so.
        var error = Assert.Throws<DiskException>(() => new OsFiles("/proc").SyncDirectory("sys"));
        Assert.Contains("/proc/sys failed", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void X03_a_write_has_left_the_process_when_the_call_returns()
    {
        using var file = Files.Create("a");
        file.Write([1, 2, 3], 0);
        using var other = new BinaryReader(File.Open(Path.Combine(Files.Location, "a"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        Assert.Equal([1, 2, 3], other.ReadBytes(4));
    }

    [Fact(Skip = "Needs /dev.", SkipUnless = nameof(IsLinux))]
    public void D01_a_submitted_sync_completes_with_its_error()
    {
        using var file = new OsFiles("/dev").Open("null", writable: true);
        DiskException? failure = null;
        Files.Submit(new DiskRequest(file, default, 0, Sync: true, result => failure = result));
        Assert.Equal("/dev/null", failure?.Path);
    }

    [Fact(Skip = "Needs /dev.", SkipUnless = nameof(IsLinux))]
    public void D09_a_full_device_is_told_apart()
    {
        using var file = new OsFiles("/dev").Open("full", writable: true);
        Assert.Equal("/dev/full", Assert.Throws<DiskFullException>(() => file.Write([1], 0)).Path);
    }

    [Fact]
    public void D13_the_message_names_the_process_that_holds_the_folder()
    {
        using var held = Files.Lock("lock");
        var error = Assert.Throws<FolderInUseException>(() => OtherFiles.Lock("lock"));
        Assert.Contains($"process {Environment.ProcessId}", error.Message, StringComparison.Ordinal);
        Assert.Contains(Files.Location, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void D13_a_lock_file_that_was_left_behind_holds_nothing()
    {
        File.WriteAllText(Path.Combine(Files.Location, "lock"), "some garbage that is longer than any process id");
        using (Files.Lock("lock"))
            Assert.Throws<FolderInUseException>(() => OtherFiles.Lock("lock"));
        OtherFiles.Lock("lock").Dispose();
    }

    [Fact(Skip = "Needs a user without all rights.", SkipUnless = nameof(IsUnprivileged))]
    public void A_folder_that_may_not_be_written_is_named_with_the_reason()
    {
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Files.Location, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var error = Assert.Throws<DiskException>(() => Files.Create("a"));
        Assert.Contains("permission denied", error.Message, StringComparison.Ordinal);
        Assert.Contains(Files.Location, error.Message, StringComparison.Ordinal);
    }

    [Fact(Skip = "Numbers of Unix.", SkipUnless = nameof(IsUnix))]
    public void The_reason_of_an_error_number_is_in_the_message()
    {
        Assert.Contains("permission denied for user", OsErrors.Of("/data/a", "open", 13).Message, StringComparison.Ordinal);
        Assert.Matches($@"for user ('.+' \()?{UnixCalls.UserId()}\)?,", OsErrors.Of("/data/a", "open", 13).Message);
        Assert.Contains("permission denied for user", OsErrors.Of("/data/a", "open", new UnauthorizedAccessException()).Message, StringComparison.Ordinal);
        Assert.IsType<DiskFullException>(OsErrors.Of("/data/a", "fdatasync", 28));
        Assert.Equal("fdatasync of /data/a failed: Input/output error (error 5)", OsErrors.Of("/data/a", "fdatasync", 5).Message);
    }

    [Fact]
    public void Names_can_be_changed_below_a_long_path()
    {
        var files = new OsFiles(Path.Combine(folder, new string('a', 150), new string('ö', 120)));
        files.CreateDirectory("x");
        files.Create("x/a").Dispose();
        files.Rename("x/a", "x/b");
        files.SyncDirectory("x");
        Assert.Equal(["b"], files.List("x"));
        files.Delete("x/b");
        Assert.Empty(files.List("x"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_that_another_program_reads_for_a_moment_can_be_replaced_and_deleted(bool deletes)
    {
        Files.Create("a").Dispose();
        Files.Create("b").Dispose();
        var scanner = File.OpenRead(Path.Combine(Files.Location, "b"));
        var change = deletes ? Task.Run(() => Files.Delete("b")) : Task.Run(() => Files.Rename("a", "b"));
        // On Windows the change waits for the reader, and nothing shows that it has begun.
        await change.WaitAsync(TimeSpan.FromMilliseconds(500))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await scanner.DisposeAsync();
        await change;
        Assert.Equal([deletes ? "a" : "b"], Files.List(""));
    }

    [Theory]
    [InlineData("../a")]
    [InlineData("x/../../a")]
    [InlineData("/etc/passwd")]
    public void No_path_leads_out_of_the_folder(string path) =>
        Assert.Throws<ArgumentException>(() => Files.Open(path, writable: false));

    private static string ModeOf(string path) => OperatingSystem.IsWindows() ? "" : File.GetUnixFileMode(path).ToString();
}
