using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;
using Lutra.Abstractions.Text;

namespace Lutra.Settings.Copies;

/// <summary>A key of a file.</summary>
/// <param name="Line">Where its object begins.</param>
/// <param name="TtlSeconds">0 if it does not expire; null if the file does not say.</param>
/// <param name="Lease">The lease that it had in its store, or 0.</param>
/// <param name="IsLock">Its store has marked it as a lock or a semaphore.</param>
internal sealed record ImportLine(PutOperation Put, long Line, long? TtlSeconds, long Lease, bool IsLock);

/// <summary>A JSON object with a key and a value, while it is read.</summary>
/// <param name="line">Where the object begins.</param>
/// <param name="isEtcd">It is in the list of an etcd response, so keys and values are base64.</param>
internal sealed class ImportEntry(long line, bool isEtcd)
{
    // LockFlagValue and SemaphoreFlagValue of Consul's API.
    private const ulong ConsulLock = 3304740253564472344;
    private const ulong ConsulSemaphore = 16210313421097356768;

    // The same, as JavaScript and jq 1.6 write them back.
    private const ulong RoundedLock = 3304740253564472300;
    private const ulong RoundedSemaphore = 16210313421097357000;

    // etcd's limit, which is also ours.
    private const long TtlSecondsMax = 9_000_000_000;

    private readonly bool isInEtcdList = isEtcd;
    private byte[]? key;
    private byte[]? value;
    private long? ttlSeconds;
    private long lease;
    private bool hasBase64Key;
    private bool hasBase64Value;
    private bool hasFlags;
    private bool isLock;
    private bool hasOwnProperties;
    private bool hasHeader;
    private bool hasOtherProperties;

    public long Line => line;

    /// <summary>The name of the property that is being read.</summary>
    public string Property { get; set; } = "";

    /// <summary>The object has a list of entries, and is not one itself. etcd omits an empty list.</summary>
    public bool IsList { get => field || (hasHeader && !hasOtherProperties && key is null && value is null); set; }

    /// <summary>The object is a response that was cut off at a limit.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Only etcd writes this property. Its keys and values are base64, and an empty value is omitted.</summary>
    public bool IsEtcd { get; private set; } = isEtcd;

    public bool HasKey => key is not null;

    public bool HasValue => value is not null;

    /// <summary>The format that its properties suggest. Null if its list or "value_base64" leaves no doubt.</summary>
    public string? InferredFormat =>
        isInEtcdList || (hasBase64Value && !IsEtcd) ? null
        : IsEtcd ? "JSON of etcd, with \"mod_revision\" and base64"
        : IsConsul ? "an export of Consul, with a number as \"flags\" and base64"
        : "plain text";

    /// <summary>Whether it may be an edited entry of Consul, although its value is read as text.</summary>
    /// <param name="isInArray">Consul's file is an array.</param>
    public bool MayBeConsul(bool isInArray) =>
        (hasFlags || (isInArray && !hasOwnProperties)) && !(IsEtcd || IsConsul || hasBase64Key || hasBase64Value)
        && System.Buffers.Text.Base64.IsValid(value);

    // "consul kv export" writes keys as text and values as base64.
    private bool IsConsul => hasFlags && !hasOtherProperties;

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
            case "ttl":
                ttlSeconds = ttlSeconds is null ? Number(ref reader) : throw new FormatException("it has two times to live");
                if (ttlSeconds is < 0 or > TtlSecondsMax)
                    throw new FormatException($"its \"ttl\" is not between 0 and {TtlSecondsMax}");
                hasOtherProperties = hasOwnProperties = true;
                break;
            case "lease":
                lease = Number(ref reader);
                hasOtherProperties = true;
                break;
            case "revision" or "create_revision":
                hasOtherProperties = hasOwnProperties = true;
                break;
            case "header":
                hasHeader = true;
                break;
            case "more":
                HasMore = reader.TokenType == JsonTokenType.True;
                break;
            case "flags" when reader.TokenType == JsonTokenType.Number:
                hasFlags = true;
                isLock = reader.TryGetUInt64(out var flags) && flags is ConsulLock or ConsulSemaphore or RoundedLock or RoundedSemaphore;
                break;
            case "namespace" or "partition":
                // Consul Enterprise adds these.
                break;
            default:
                hasOtherProperties = true;
                break;
        }
    }

    /// <exception cref="FormatException">The key or the value is missing or invalid.</exception>
    public ImportLine ToLine()
    {
        if (key is null)
            throw new FormatException("it has no \"key\"");
        if (key.Length == 0)
            throw new FormatException("its key is empty");
        if (value is null && !IsEtcd)
            throw new FormatException("it has no \"value\"");
        var put = new PutOperation(
            hasBase64Key || IsEtcd ? FromBase64(key, "key") : key,
            hasBase64Value || IsEtcd || IsConsul ? FromBase64(value ?? [], "value") : value);
        return put.Key.Length <= LutraLimits.KeySizeBytesMax
            ? new ImportLine(put, line, ttlSeconds, lease, isLock)
            : throw new FormatException($"its key has more than {LutraLimits.KeySizeBytesMax} bytes");
    }

    // etcd's gateway writes numbers as strings.
    private long Number(ref Utf8JsonReader reader) =>
        reader.TokenType is JsonTokenType.Number or JsonTokenType.String
        && long.TryParse(reader.ValueSpan, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new FormatException($"\"{Property}\" is not a whole number");

    private byte[] Text(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.String)
            throw new FormatException($"\"{Property}\" is not a string");
        if (!Utf8.IsValid(reader.ValueSpan))
            throw new FormatException($"\"{Property}\": {TextInput.NotUtf8}");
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

    private byte[] FromBase64(byte[] text, string name)
    {
        var decoded = new byte[text.Length];
        return System.Buffers.Text.Base64.DecodeFromUtf8(text, decoded, out _, out var length) == System.Buffers.OperationStatus.Done
            ? decoded[..length]
            : throw new FormatException($"its {name} is not base64{(IsEtcd ? ", as in JSON of etcd" : IsConsul ? ", as in an export of Consul, which its \"flags\" indicate" : "")}");
    }
}
