using System.Diagnostics;
using System.Globalization;

namespace Lutra.Bench.Compare;

/// <summary>The data of one measured cluster. It is not in the temporary directory, which may be in memory.</summary>
internal sealed class DataDirectory : IDisposable
{
    private const int SectorBytes = 512;

    public string Path { get; } = Directory.CreateDirectory(System.IO.Path.Combine(AppContext.BaseDirectory, $"data-{Guid.NewGuid():N}")).FullName;

    /// <summary>What its block device has written, for all processes; NaN if the file system has no single device.</summary>
    public double DeviceWrittenBytes()
    {
        var statistics = $"/sys/dev/block/{Run("stat", "--format=%Hd:%Ld", Path).Trim()}/stat";
        return File.Exists(statistics) ? Number(File.ReadAllText(statistics), field: 6) * SectorBytes : double.NaN;
    }

    public double AllocatedBytes() => Number(Run("du", "--summarize", "--block-size=1", Path), field: 0);

    public void Dispose() => Directory.Delete(Path, recursive: true);

    private static double Number(string line, int field) =>
        double.Parse(line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[field], CultureInfo.InvariantCulture);

    private static string Run(string program, params string[] arguments) => Process.RunAndCaptureText(program, arguments).StandardOutput;
}
