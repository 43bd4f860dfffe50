using System.Globalization;
using System.Xml.Linq;

namespace Lutra.Bench.Compare;

/// <summary>Measures puts with more and more clients on three nodes of etcd and of Lutra, and draws latency over throughput.</summary>
internal static class LatencyCurve
{
    private static readonly int[] Clients = [1, 8, 32, 64, 128, 256, 512];

    /// <param name="lutra">The program.</param>
    /// <param name="rest">The SVG file to write, then rounds (3) and seconds that count (4).</param>
    public static async Task<int> RunAsync(string lutra, string[] rest)
    {
        if (rest.Length == 0)
        {
            Console.Error.WriteLine("bench/run curve FILE.svg [ROUNDS] [SECONDS]");
            return 2;
        }

        var (rounds, seconds) = (CompareBench.Number(rest, 1, 3), CompareBench.Number(rest, 2, 4));
        var (etcd, ours) = (new List<Measurement>(), new List<Measurement>());
        Console.WriteLine("| clients | etcd/s | Lutra/s | p50 etcd, Lutra (ms) | p99 etcd, Lutra (ms) |\n| --- | --- | --- | --- | --- |");
        foreach (var clients in Clients)
        {
            var (theirs, own) = (new List<Measurement>(), new List<Measurement>());
            for (var round = 0; round < rounds; round++)
            {
                theirs.Add(await MeasureAsync(folder => ComparedCluster.EtcdAsync(folder, nodes: 3)));
                own.Add(await MeasureAsync(folder => ComparedCluster.LutraAsync(lutra, folder, nodes: 3)));
            }

            var (one, other) = (Measurement.Median(theirs), Measurement.Median(own));
            etcd.Add(one);
            ours.Add(other);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {clients} | {one.PerSecond:0} | {other.PerSecond:0} | {one.P50Micros / 1000:0.0}, {other.P50Micros / 1000:0.0} | {one.P99Micros / 1000:0.0}, {other.P99Micros / 1000:0.0} |"));

            Task<Measurement> MeasureAsync(Func<string, Task<ComparedCluster>> start) => ComparedWorkload.Puts(clients, seconds).MeasureAsync(start);
        }

        await File.WriteAllTextAsync(rest[0], $"{Draw(etcd, ours)}\n");
        return 0;
    }

    private static XDocument Draw(List<Measurement> etcd, List<Measurement> ours)
    {
        var chart = new Chart(etcd.Concat(ours).Max(one => one.PerSecond), etcd.Concat(ours).Max(one => one.P99Micros / 1000));
        chart.AddAxes();
        chart.AddCurve("etcd", "#d9822b", etcd);
        chart.AddCurve("Lutra", "#2b7fd9", ours);
        return chart.Document;
    }

    /// <summary>Puts per second to the right, milliseconds upwards on a logarithmic scale. The colours show on light and dark pages.</summary>
    private sealed class Chart(double perSecondMax, double millisMax)
    {
        private const int Width = 720;
        private const int Height = 400;
        private const int Left = 60;
        private const int Bottom = 350;
        private const int Top = 20;
        private const double MillisMin = 0.1;
        private const string Ink = "#808080";

        private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

        private readonly XElement root = new(
            Svg + "svg", new XAttribute("viewBox", $"0 0 {Width} {Height}"), new XAttribute("font-family", "sans-serif"), new XAttribute("font-size", 12),
            new XElement(Svg + "title", "Latency of puts over their number per second, three nodes: median (thin) and p99 (thick)"));

        public XDocument Document => new(root);

        public void AddAxes()
        {
            for (var millis = MillisMin; millis <= millisMax * 2; millis *= 10)
            {
                AddLine(Left, Y(millis), Width - 20, Y(millis), Ink, 0.5);
                AddText(Left - 6, Y(millis) + 4, $"{millis.ToString("0.#", CultureInfo.InvariantCulture)} ms", Ink, "end");
            }

            var step = Math.Pow(10, Math.Floor(Math.Log10(perSecondMax)));
            for (var perSecond = 0.0; perSecond <= perSecondMax; perSecond += perSecondMax / step < 3 ? step / 2 : step)
                AddText(X(perSecond), Bottom + 18, perSecond.ToString("N0", CultureInfo.InvariantCulture), Ink, "middle");
            AddText((Left + Width) / 2.0, Height - 8, "puts per second; median thin, p99 thick; 1 to 512 clients", Ink, "middle");
        }

        public void AddCurve(string name, string colour, List<Measurement> points)
        {
            AddPath(points.ConvertAll(one => (one.PerSecond, one.P50Micros / 1000)), colour, 1);
            AddPath(points.ConvertAll(one => (one.PerSecond, one.P99Micros / 1000)), colour, 2.5);
            AddText(X(points[^1].PerSecond), Y(points[^1].P99Micros / 1000) - 8, name, colour, "middle");
        }

        private static string Show(double number) => number.ToString("0.#", CultureInfo.InvariantCulture);

        private double X(double perSecond) => Left + (perSecond / perSecondMax * (Width - Left - 40));

        private double Y(double millis) => Bottom - (Math.Log10(Math.Max(millis, MillisMin) / MillisMin) / Math.Log10(millisMax * 2 / MillisMin) * (Bottom - Top));

        private void AddPath(List<(double PerSecond, double Millis)> points, string colour, double width) => root.Add(new XElement(
            Svg + "polyline", new XAttribute("fill", "none"), new XAttribute("stroke", colour), new XAttribute("stroke-width", width),
            new XAttribute("points", string.Join(' ', points.Select(point => $"{Show(X(point.PerSecond))},{Show(Y(point.Millis))}")))));

        private void AddLine(double fromX, double fromY, double toX, double toY, string colour, double width) => root.Add(new XElement(
            Svg + "line", new XAttribute("x1", Show(fromX)), new XAttribute("y1", Show(fromY)), new XAttribute("x2", Show(toX)), new XAttribute("y2", Show(toY)),
            new XAttribute("stroke", colour), new XAttribute("stroke-width", width)));

        private void AddText(double x, double y, string text, string colour, string anchor) => root.Add(new XElement(
            Svg + "text", new XAttribute("x", Show(x)), new XAttribute("y", Show(y)), new XAttribute("fill", colour), new XAttribute("text-anchor", anchor), text));
    }
}
