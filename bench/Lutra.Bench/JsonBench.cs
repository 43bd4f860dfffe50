using System.Text;
using System.Text.Json;
using Lutra.Recipes.Json;

namespace Lutra.Bench;

/// <summary>The CPU time for the JSON of a put, a get and an update, as a multiple of plain System.Text.Json, without a store.</summary>
internal static class JsonBench
{
    private const int Rounds = 7;

    private static readonly TimeSpan RoundTime = TimeSpan.FromMilliseconds(100);

    public static int Run()
    {
        // The first pass lets the JIT optimize.
        foreach (var output in new[] { TextWriter.Null, Console.Out })
        {
            output.WriteLine($"{"value",-36}{"bytes",8}{"put",22}{"get",22}{"update",22}");
            Measure<Order>(output, "a record", OrderOf(1));
            Measure<Order>(output, "1,000 records", OrderOf(1000));
            Measure<Basket>(output, "1,000 objects with private fields", OrderOf(1000));
            Measure<OlderOrder>(output, "1,000 records with unknown members", OrderOf(1000));
        }

        return 0;
    }

    private static Order OrderOf(int lines) =>
        new(7, "ann@example.org", [.. Enumerable.Range(0, lines).Select(line => new Line($"sku-{line}", line % 9, 9.95m))]);

    private static void Measure<T>(TextWriter output, string name, Order order)
        where T : class
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(order);
        var stored = new KeyValue(Encoding.UTF8.GetBytes("key"), json, default, default, 1, 0);
        var (value, type) = (stored.Json<T>(), JsonContracts.Default.ForReading<T>());
        var put = Compare(() => JsonSerializer.SerializeToUtf8Bytes(value), () => Do.PutJson("key", value));
        var get = Compare(() => JsonSerializer.Deserialize<T>(json), () => stored.Json<T>());
        var update = Compare(() => JsonSerializer.SerializeToUtf8Bytes(JsonSerializer.Deserialize<T>(json)), () =>
        {
            var old = LosslessJson.Read(stored, type, out var unknown);
            LosslessJson.Update(unknown, old!, type);
        });
        output.WriteLine($"{name,-36}{json.Length,8}{put,22}{get,22}{update,22}");
    }

    /// <returns>The medians of alternating rounds.</returns>
    private static string Compare(Action plain, Action lutra)
    {
        (double Plain, double Lutra)[] rounds = [.. Enumerable.Range(0, Rounds).Select(_ => (Microseconds(plain), Microseconds(lutra)))];
        return $"{Median(rounds.Select(each => each.Lutra / each.Plain)):0.0} x ({Median(rounds.Select(each => each.Lutra)):0.0} us)";

        static double Median(IEnumerable<double> values) => values.Order().ElementAt(Rounds / 2);
    }

    private static double Microseconds(Action call)
    {
        var (start, calls) = (Environment.CpuUsage.TotalTime, 0);
        while (Environment.CpuUsage.TotalTime - start < RoundTime)
        {
            // Reading the clock costs as much as a small call, so the batches grow.
            for (var batch = 1 + (calls / 4); batch > 0; batch--, calls++)
                call();
        }

        return (Environment.CpuUsage.TotalTime - start).TotalMicroseconds / calls;
    }

    private sealed record Order(int Id, string Customer, List<Line> Lines);

    private sealed record Line(string Sku, int Count, decimal Price);

    private sealed record OlderOrder(int Id, string Customer, List<OlderLine> Lines);

    private sealed record OlderLine(string Sku, int Count);

    private sealed record Basket(int Id, string Customer, List<Item> Lines);

    private sealed class Item(string sku, int count, decimal price)
    {
        private readonly string sku = sku;
        private readonly int count = count;
        private readonly decimal price = price;

        public string Sku => sku;

        public int Count => count;

        public decimal Price => price;
    }
}
