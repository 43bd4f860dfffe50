using System.Text.Json;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>
/// Hashes a JSON document that may arrive in parts. A container adds the hashes of its members, so their order does not matter. Text is
/// hashed with FNV-1a.
/// </summary>
internal sealed class JsonHasher
{
    private readonly Stack<(ulong Hash, bool IsProperty)> outer = [];
    private (ulong Hash, bool IsProperty) open;
    private JsonReaderState state = new(new JsonReaderOptions { MaxDepth = StateJson.DepthMax });
    private byte[] unread = [];

    public void Add(ReadOnlySpan<byte> part, bool isLast = false)
    {
        var bytes = unread.Length == 0 ? part : (byte[])[.. unread, .. part];
        var json = new Utf8JsonReader(bytes, isLast, state);
        while (json.Read())
        {
            if (json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
                Open(json.TokenType, json.ValueSpan);
            if (json.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray or JsonTokenType.PropertyName)
                continue;
            Close();
            if (open.IsProperty)
                Close();
        }

        (state, unread) = (json.CurrentState, bytes[(int)json.BytesConsumed..].ToArray());
    }

    public ulong Finish(ReadOnlySpan<byte> lastPart = default)
    {
        Add(lastPart, isLast: true);
        return open.Hash;
    }

    private void Open(JsonTokenType kind, ReadOnlySpan<byte> text)
    {
        var hash = 0xcbf29ce484222325 + (ulong)kind;
        foreach (var next in text)
            hash = (hash ^ next) * 0x100000001b3;
        outer.Push(open);
        open = (hash, kind == JsonTokenType.PropertyName);
    }

    private void Close()
    {
        // The finalizer of SplitMix64. Without it, two properties could swap their values unnoticed.
        var hash = (open.Hash ^ (open.Hash >> 30)) * 0xbf58476d1ce4e5b9;
        hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
        open = outer.Pop();
        open.Hash += hash ^ (hash >> 31);
    }
}
