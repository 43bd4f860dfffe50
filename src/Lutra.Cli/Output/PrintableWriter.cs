using System.Text;
using Lutra.Abstractions.Text;

namespace Lutra.Cli.Output;

/// <summary>Passes on only <see cref="PrintableText"/>, line ends and tabs.</summary>
internal sealed class PrintableWriter(TextWriter inner) : TextWriter
{
    public override Encoding Encoding => inner.Encoding;

    public override void Write(string? value) => inner.Write(PrintableText.Of(value ?? "", keepsLines: true));

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Flush() => inner.Flush();
}
