using System.Text.Json;
using System.Text.Unicode;

namespace Lutra.Cli.Transfer;

/// <summary>A JSON object with a key and a value, while it is read.</summary>
/// <param name="line">Where the object begins.</param>
/// <param name="isEtcd">It is in the list of an etcd response, so keys and values are base64.</param>
internal sealed class ImportEntry(long line, bool isEtcd)
{
    private byte[]? key;
    private byte[]? value;
    private bool hasBase64Key;
    private bool hasBase64Value;

    public long Line => line;

    /// <summary>The name of the property that is being read.</summary>
    public string Property { get; set; } = "";

    /// <summary>The object has a list of entries, and is not one itself.</summary>
    public bool IsList { get; set; }

    /// <summary>Only etcd writes this property. Its keys and values are base64, and an empty value is omitted.</summary>
    public bool IsEtcd { get; private set; } = isEtcd;

    /// <summary>Takes the current value of the reader, if the property matters.</summary>
    /// <exception cref="FormatException">The property is invalid.</exception>
    public void Add(ref Utf8JsonReader reader)
    {
        switch (Property)
        {
            case "key" or "key_base64":
                key = key is null ? Text(ref reader) : throw new FormatException("it has two keys");
                hasBase64Key = Property == "key_base64";
                break;
            case "value" or "value_base64":
                value = value is null ? Text(ref reader) : throw new FormatException("it has two values");
                hasBase64Value = Property == "value_base64";
                break;
            case "mod_revision":
                IsEtcd = true;
                break;
        }
    }

    /// <exception cref="FormatException">The key or the value is missing or invalid.</exception>
    public PutOperation ToPut()
    {
        if (key is null)
            throw new FormatException("it has no \"key\"");
        if (value is null && !IsEtcd)
            throw new FormatException("it has no \"value\"");
        return new PutOperation(Decode(key, "key", hasBase64Key), Decode(value ?? [], "value", hasBase64Value));
    }

    private byte[] Text(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.String)
            throw new FormatException($"\"{Property}\" is not a string");
        if (!Utf8.IsValid(reader.ValueSpan))
            throw new FormatException($"\"{Property}\": {Input.TextFormat.DescribeInvalid(reader.ValueSpan)}");
        var text = new byte[reader.ValueSpan.Length];
        try
        {
            return text[..reader.CopyString(text)];
        }
        catch (InvalidOperationException)
        {
            throw new FormatException($"\"{Property}\" contains an unpaired surrogate, which cannot be encoded as UTF-8");
        }
    }

    private byte[] Decode(byte[] text, string name, bool isBase64)
    {
        if (!isBase64 && !IsEtcd)
            return text;
        var decoded = new byte[text.Length];
        return System.Buffers.Text.Base64.DecodeFromUtf8(text, decoded, out _, out var length) == System.Buffers.OperationStatus.Done
            ? decoded[..length]
            : throw new FormatException($"its {name} is not base64{(isBase64 ? "" : ", as in JSON of etcd")}");
    }
}
