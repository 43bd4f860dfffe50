using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Lutra.Settings.Documents;

/// <summary>Settings as JSON, with the comments, trailing commas and byte order mark that appsettings.json may have.</summary>
internal static partial class JsonSettings
{
    /// <exception cref="LutraException">The document is invalid or too large. The message names the line.</exception>
    public static SettingsDocument Read(ReadOnlySpan<byte> json) => new(ReadTree(json));

    /// <inheritdoc cref="Read"/>
    public static SettingsNode ReadTree(ReadOnlySpan<byte> json)
    {
        var parser = new Parser(json.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json);
        try
        {
            return parser.ReadRoot();
        }
        catch (JsonException invalid)
        {
            var reason = invalid.Message.Contains("isFinalBlock", StringComparison.Ordinal)
                ? "The document is empty."
                : invalid.Message.Split(" LineNumber:")[0];

            // This message quotes the rest of the document, which may hold secrets.
            if (reason.Contains("invalid JSON literal", StringComparison.Ordinal))
                reason = "Text must be in double quotes.";
            throw SettingsDocument.Fault(invalid.LineNumber + 1 ?? 1, $"invalid JSON. {reason}");
        }
    }

    /// <param name="typed">Write what looks like a boolean or a number without quotes. The store itself keeps no types.</param>
    public static byte[] Write(SettingsNode root, bool indented, bool typed = false)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var options = new JsonWriterOptions { Indented = indented, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        using (var writer = new Utf8JsonWriter(buffer, options))
            Write(writer, root, typed);
        return [.. buffer.WrittenSpan, (byte)'\n'];
    }

    // Readers would lose a part of 010, 1.10 or 12e3, and of a number with more digits than a double holds.
    [GeneratedRegex(@"^(true|false|(?!-0\z)-?(?=(\.?[0-9]){1,15}\z)(0|[1-9][0-9]*)(\.(0|[0-9]*[1-9]))?)\z")]
    private static partial Regex Literal();

    private static void Write(Utf8JsonWriter writer, SettingsNode node, bool typed)
    {
        switch (node)
        {
            case SettingsNode.Scalar { Text: { } text } when typed && Literal().IsMatch(text):
                // WriteRawValue would not indent the elements of an array.
                JsonElement.Parse(text).WriteTo(writer);
                break;
            case SettingsNode.Scalar scalar:
                writer.WriteStringValue(scalar.Text);
                break;
            case SettingsNode.Sequence sequence:
                writer.WriteStartArray();
                foreach (var item in sequence.Items)
                    Write(writer, item, typed);
                writer.WriteEndArray();
                break;
            case SettingsNode.Mapping mapping:
                writer.WriteStartObject();
                foreach (var (name, value) in mapping.Members)
                {
                    writer.WritePropertyName(name);
                    Write(writer, value, typed);
                }

                writer.WriteEndObject();
                break;
        }
    }

    private ref struct Parser(ReadOnlySpan<byte> text)
    {
        private readonly ReadOnlySpan<byte> json = text;
        private Utf8JsonReader reader = new(text, new JsonReaderOptions
        {
            CommentHandling = JsonCommentHandling.Skip,
            AllowTrailingCommas = true,
            MaxDepth = SettingsNode.DepthMax + 2,
        });

        private long line = 1;
        private int nodes;

        public SettingsNode ReadRoot()
        {
            Next();
            var root = ReadNode(line);

            // Throws if anything follows.
            reader.Read();
            return root;
        }

        private SettingsNode ReadNode(long at)
        {
            SettingsNode.CheckBounds(line, reader.CurrentDepth, ++nodes);
            var source = (int)reader.TokenStartIndex..(int)reader.BytesConsumed;
            return reader.TokenType switch
            {
                JsonTokenType.StartObject => new SettingsNode.Mapping(ReadMembers()) { Line = at },
                JsonTokenType.StartArray => new SettingsNode.Sequence(ReadItems()) { Line = at },
                JsonTokenType.String or JsonTokenType.Null => new SettingsNode.Scalar(ReadString(), source) { Line = at },
                _ => new SettingsNode.Scalar(Encoding.UTF8.GetString(reader.ValueSpan), source) { Line = at },
            };
        }

        private List<(string, SettingsNode)> ReadMembers()
        {
            var members = new List<(string, SettingsNode)>();
            while (Next() != JsonTokenType.EndObject)
            {
                var (name, at) = (ReadString()!, line);
                Next();
                members.Add((name, ReadNode(at)));
            }

            return members;
        }

        private List<SettingsNode> ReadItems()
        {
            var items = new List<SettingsNode>();
            while (Next() != JsonTokenType.EndArray)
                items.Add(ReadNode(line));
            return items;
        }

        private string? ReadString()
        {
            try
            {
                return reader.GetString();
            }
            catch (InvalidOperationException)
            {
                throw SettingsDocument.Fault(line, "a string is not valid UTF-8 text. Save the file as UTF-8.");
            }
        }

        private JsonTokenType Next()
        {
            var previous = (int)reader.TokenStartIndex;
            if (!reader.Read())
                throw SettingsDocument.Fault(line, "invalid JSON. The document is incomplete.");
            line += json[previous..(int)reader.TokenStartIndex].Count((byte)'\n');
            return reader.TokenType;
        }
    }
}
