using Lutra.Cli.Commands.Shell;

namespace Lutra.Cli.Tests.Shell;

/// <summary>The output of a shell.</summary>
internal sealed class Lines : IShellOutput
{
    private readonly Lock gate = new();
    private readonly List<string> all = [];

    public string[] All
    {
        get
        {
            lock (gate)
                return [.. all];
        }
    }

    public void WriteLine(string line)
    {
        lock (gate)
            all.Add(line);
    }

    public void WriteError(string line) => WriteLine(line);
}
