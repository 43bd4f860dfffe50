using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Lutra.Documents;

/// <summary>Settings as JSON, with the comments, trailing commas and byte order mark that appsettings.json may have.</summary>
internal static class JsonSettings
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

    /// <summary>Writes every value as a string, since the store keeps no types.</summary>
    public static byte[] Write(SettingsNode root, bool indented)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var options = new JsonWriterOptions { Indented = indented, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        using (var writer = new Utf8JsonWriter(buffer, options))
            Write(writer, root);
        return [.. buffer.WrittenSpan, (byte)'\n'];
    }

    private static void Write(Utf8JsonWriter writer, SettingsNode node)
    {
        switch (node)
        {
            case SettingsNode.Scalar scalar:
                writer.WriteStringValue(scalar.Text);
                break;
            case SettingsNode.Sequence sequence:
                writer.WriteStartArray();
                foreach (var item in sequence.Items)
                    Write(writer, item);
                writer.WriteEndArray();
                break;
            case SettingsNode.Mapping mapping:
                writer.WriteStartObject();
                foreach (var (name, value) in mapping.Members)
                {
                    writer.WritePropertyName(name);
                    Write(writer, value);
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
            return reader.TokenType switch
            {
                JsonTokenType.StartObject => new SettingsNode.Mapping(ReadMembers()) { Line = at },
                JsonTokenType.StartArray => new SettingsNode.Sequence(ReadItems()) { Line = at },
                JsonTokenType.String or JsonTokenType.Null => new SettingsNode.Scalar(ReadString()) { Line = at },
                _ => new SettingsNode.Scalar(Encoding.UTF8.GetString(reader.ValueSpan)) { Line = at },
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
                throw SettingsDocument.Fault(line, "a string is not valid UTF-8 text.");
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
