using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Lutra.Bench;

/// <summary>A process that is measured. It ends with this one.</summary>
internal sealed class ChildProcess : IDisposable
{
    private static readonly System.Collections.Concurrent.ConcurrentDictionary<int, bool> givenPorts = new();

    private readonly Process process;

    public ChildProcess(string program, params string[] arguments)
        : this(program, arguments, null)
    {
    }

    private ChildProcess(string program, string[] arguments, Dictionary<string, string>? environment)
    {
        var start = new ProcessStartInfo(program) { RedirectStandardInput = true, RedirectStandardError = true, RedirectStandardOutput = true };
        foreach (var argument in arguments)
            start.ArgumentList.Add(argument);
        foreach (var (name, value) in environment ?? [])
            start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, line) => Errors.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public Process Process => process;

    /// <summary>The command line of a program, which is an assembly or a native binary.</summary>
    public static (string Program, string[] Arguments) CommandLine(string program, params string[] arguments) =>
        Path.GetExtension(program) == ".dll" ? ("dotnet", [program, .. arguments]) : (program, arguments);

    public static ChildProcess StartNode(string lutra, int id, int port, string folder, params string[] more) => StartNode(lutra, id, port, folder, more, null);

    public static ChildProcess StartNode(string lutra, int id, int port, string folder, string[] more, Dictionary<string, string>? environment)
    {
        var (program, arguments) = CommandLine(lutra, ["serve", $"--id={id}", $"--addr=localhost:{port}", $"--dir={folder}", "--until-input-ends", .. more]);
        return new ChildProcess(program, arguments, environment);
    }

    public System.Collections.Concurrent.ConcurrentQueue<string> Errors { get; } = [];

    /// <summary>Never returns a port twice: the system may, because the process that is to use it has not bound it yet.</summary>
    public static int FreePort()
    {
        while (true)
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var port = ((IPEndPoint)listener.LocalEndpoint).Port;
            if (givenPorts.TryAdd(port, true))
                return port;
        }
    }

    /// <summary>Polls until the response is 200.</summary>
    public static async Task WaitForAsync(string url, TimeSpan atMost)
    {
        using var http = new HttpClient();
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                using var answer = await http.GetAsync(url);
                if (answer.IsSuccessStatusCode)
                    return;
            }
            catch (HttpRequestException) when (Stopwatch.GetElapsedTime(started) < atMost)
            {
                // Not listening yet.
            }

            if (Stopwatch.GetElapsedTime(started) > atMost)
                throw new TimeoutException($"{url} did not respond 200 within {atMost}.");
            await Task.Delay(5);
        }
    }

    public void Dispose()
    {
        if (!process.HasExited)
            process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
