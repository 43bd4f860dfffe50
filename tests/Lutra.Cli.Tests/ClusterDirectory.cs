using System.Security.Cryptography.X509Certificates;
using Lutra.Cli.Commands.Certificates;
using Lutra.Cli.Tests.BadInput;

namespace Lutra.Cli.Tests;

/// <summary>A temporary directory of <c>lutra init</c>, which does not exist at first.</summary>
internal sealed class ClusterDirectory : IDisposable
{
    public string Parent { get; } = Directory.CreateTempSubdirectory("lutra-init-").FullName;

    public void Dispose() => Directory.Delete(Parent, recursive: true);

    public string In(string name) => Path.Combine(Parent, "cluster", name);

    public X509Certificate2 Certificate(string name) => CertificateFile.Leaf(In(name))!;

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(name))!);
        File.WriteAllText(In(name), text);
    }

    public (string Name, string Text)[] Contents() =>
    [
        .. Directory.GetFiles(In(""), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(file => (Path.GetRelativePath(In(""), file).Replace('\\', '/'), File.ReadAllText(file))),
    ];

    public Task<CommandRun> RunAsync(params string[] arguments) => CommandRun.OfAsync(["init", .. arguments, "--dir", In("")]);

    public async Task<CommandRun> InitAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.Exit == 0, run.Errors);
        return run;
    }

    /// <summary>Asserts that the command fails with this message, and changes nothing.</summary>
    public async Task RefusesAsync(string message, params string[] arguments)
    {
        var before = Contents();
        var run = await RunAsync(arguments);
        Assert.Equal(1, run.Exit);
        Assert.Contains(message, run.Errors, StringComparison.Ordinal);
        Assert.Equal(before, Contents());
    }
}
