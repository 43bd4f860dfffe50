using Lutra.Node.Peers.Messages;
using Lutra.Storage.Bytes;

namespace Lutra.Node.Peers.Frames;

/// <summary>A flag: for root; a flag: the report follows; the report as bytes.</summary>
internal static class ReportCodec
{
    public static FrameKind Write(ByteWriter writer, ReportFrame report)
    {
        writer.Flag(report.IsForRoot);
        writer.Flag(report.Json is not null);
        if (report.Json is { } json)
            writer.Bytes(json.Span);
        return FrameKind.Report;
    }

    public static ReportFrame Read(ref ByteReader reader)
    {
        var isForRoot = reader.Flag();
        if (!reader.Flag())
            return new ReportFrame(isForRoot, Json: null);
        var json = reader.Bytes();
        return json.Length <= ReportFrame.JsonBytesMax
            ? new ReportFrame(isForRoot, json)
            : throw new FormatException($"A report has {json.Length} bytes; the limit is {ReportFrame.JsonBytesMax}.");
    }
}
