// Three processes keep a ledger, and 48 callers transfer money in it. See docs/reference/performance.md.
//   dotnet run -c Release --project bench/OwnState [ROUNDS [FORM...]]
using System.Diagnostics;
using System.Globalization;
using Lutra.Testing;
using OwnState;

if (args is ["replica", var name, var index, var directory, .. var addresses])
    return await Replica.RunAsync(name, int.Parse(index, CultureInfo.InvariantCulture), directory, addresses);

var rounds = 3;
string[] forms = args.Length > 1 ? args[1..] : Replica.Forms;
if ((args.Length > 0 && !(int.TryParse(args[0], out rounds) && rounds > 0)) || forms.Except(Replica.Forms).Any())
{
    Console.Error.WriteLine($"The arguments are a number of rounds, and some of: {string.Join(' ', Replica.Forms)}");
    return 2;
}

var runs = forms.ToDictionary(form => form, _ => new List<double[]>());
for (var round = 1; round <= rounds; round++)
{
    foreach (var form in forms)
    {
        runs[form].Add(await MeasureAsync(form));
        Console.Error.WriteLine($"Round {round}, {form}: {runs[form][^1].Length / Replica.Measured.TotalSeconds:0} a second");
    }
}

Console.WriteLine($"{"form",-22}{"transfers/s",12}{"ratio",8}{"p99 ms",9}{"max ms",9}");
foreach (var form in forms)
{
    var millis = MedianOf(form);
    var (rate, ratio) = (millis.Length / Replica.Measured.TotalSeconds, (double)millis.Length / MedianOf(forms[0]).Length);
    Console.WriteLine($"{form,-22}{rate,12:0}{ratio,8:0.00}{millis[millis.Length * 99 / 100],9:0}{millis[^1],9:0}");
}

return 0;

double[] MedianOf(string form) => runs[form].OrderBy(run => run.Length).ElementAt(rounds / 2);

// Returns the durations of all transfers, sorted.
static async Task<double[]> MeasureAsync(string form)
{
    var folder = Directory.CreateTempSubdirectory("lutra-own-state-").FullName;
    string[] peers = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{LoopbackPorts.Next()}")];
    Process[] replicas = [.. Enumerable.Range(0, 3).Select(Start)];
    try
    {
        await ReadLinesAsync();
        Array.ForEach(replicas, replica => replica.StandardInput.WriteLine());
        var numbers = (await ReadLinesAsync()).SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. numbers.Select(number => double.Parse(number, CultureInfo.InvariantCulture)).Order()];
    }
    finally
    {
        Array.ForEach(replicas, replica => replica.Kill());
        await Task.WhenAll(replicas.Select(replica => replica.WaitForExitAsync()));
        Directory.Delete(folder, recursive: true);
    }

    Process Start(int at) => Process.Start(new ProcessStartInfo(Environment.ProcessPath!, ["replica", form, $"{at}", folder, .. peers])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!;

    Task<string[]> ReadLinesAsync() => Task.WhenAll(replicas.Select(async replica =>
        await replica.StandardOutput.ReadLineAsync() ?? throw new IOException($"A replica of {form} has ended.")))
        .WaitAsync(TimeSpan.FromMinutes(3));
}
