using System.Formats.Tar;
using System.IO.Compression;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Objects;

/// <summary>The values that the script <c>record</c> has read from the store of a real kube-apiserver.</summary>
internal static class ObjectSamples
{
    private static readonly Lazy<ILookup<string, ObjectTemplate>> Templates = new(() => Read().ToLookup(sample => sample.Kind, sample => new ObjectTemplate(sample.Value)));

    /// <param name="kind">"lease", "node", "pod" or "event".</param>
    public static ObjectTemplate[] Of(string kind) => [.. Templates.Value[kind]];

    public static IEnumerable<(string Kind, byte[] Value)> Read()
    {
        using var packed = typeof(ObjectSamples).Assembly.GetManifestResourceStream("kubernetes-samples.tar.gz")!;
        using var archive = new TarReader(new GZipStream(packed, CompressionMode.Decompress));
        while (archive.GetNextEntry() is { DataStream: { } data } entry)
        {
            var value = new byte[entry.Length];
            data.ReadExactly(value);
            yield return (entry.Name.Split('-')[0], value);
        }
    }
}
