using System.Text.Json;
using System.Text.Unicode;
using Lutra.Abstractions.Text;
using Lutra.Node.Model;

namespace Lutra.Node.Api.Audit;

/// <summary>
/// One request of a client, as a line of the access log. The server begins and ends it, and the node adds what it was asked to do, so
/// that no API can leave out a key.
/// </summary>
/// <param name="call">The route or the method.</param>
internal sealed class AccessRecord(AuditLog audit, string call, string address)
{
    public const string Ok = "ok", Cancelled = "cancelled";
    public const int TextLengthMax = 1024;

    // The keys and actions of one line. Each also counts with the size of its JSON.
    private const int ItemsBytesMax = 512 * 1024, ItemBytes = 32;

    private readonly Lock gate = new();
    private List<Keys>? keys;
    private List<string>? actions;
    private int itemsBytes;
    private int omitted;
    private bool hasKeys;
    private bool isWritten;

    public string Call => call;

    public string Address => address;

    /// <summary>If a login fails, the name that was claimed.</summary>
    public string? User { get; private set; }

    public CredentialKind Credential { get; private set; }

    /// <summary>It runs until the client leaves, so its line is written when its watch begins.</summary>
    public bool IsOpenEnded { get; init; }

    /// <summary>It has a line even if it names no key of the chosen prefixes.</summary>
    public bool IsSelected { get; set; }

    public Revision Revision { get; set; }

    public long Lease { get; private set; }

    /// <summary>Whether the comparisons of a transaction held.</summary>
    public bool? Succeeded { get; set; }

    public void Identify(string? user, CredentialKind credential) => (User, Credential) = (user, credential);

    /// <summary>Notes a name that is not verified yet. A JWT that was given in its place by mistake must stay secret.</summary>
    public void Claim(string? user, CredentialKind credential) => Identify(user is ['e', 'y', 'J', ..] ? "eyJ…" : user, credential);

    public void AddLogin(string user)
    {
        Claim(user, CredentialKind.Password);
        IsSelected = true;
    }

    /// <summary>The keys of the lease are listed or deleted. They may have any prefix.</summary>
    public void AddLease(long lease) => (Lease, IsSelected) = (lease, true);

    public void AddAction(string action)
    {
        if (TryAdd(action.Length))
            (actions ??= []).Add(action);
    }

    public void Add(Operation operation, bool isElse = false)
    {
        switch (operation)
        {
            case RangeOperation range:
                Add("read", range.Range, isElse);
                break;
            case PutOperation put:
                Add("put", KeyRange.Single(put.Key), isElse);
                break;
            case DeleteOperation delete:
                Add("delete", delete.Range, isElse);
                break;
            case TransactionOperation transaction when audit.Access is not null:
                foreach (var compare in transaction.Compares)
                    Add("compare", compare.Range, isElse);
                foreach (var each in transaction.Then)
                    Add(each, isElse);
                foreach (var each in transaction.Else)
                    Add(each, isElse: true);
                break;
        }
    }

    public void Add(string operation, KeyRange range, bool isElse = false)
    {
        hasKeys = true;
        if (isWritten || audit.Access is not { } log || !log.Selects(range))
            return;

        // The request's memory is reused before it ends.
        var copy = range.End is { } end ? new KeyRange(range.From.ToArray(), end.ToArray()) : KeyRange.Single(range.From.ToArray());
        var item = new Keys(operation, copy, isElse);

        // A request for a lock repeats its few steps, some of them in the background.
        lock (gate)
        {
            if (!(keys is { Count: < 16 } && keys.Contains(item)) && TryAdd(copy.From.Length + (copy.End?.Length ?? 0)))
                (keys ??= new(1)).Add(item);
        }
    }

    public void WatchBegins(Revision revision)
    {
        Revision = revision;
        if (IsOpenEnded)
            End(Ok);
    }

    /// <summary>Writes the line. A watch gets a second one if it fails.</summary>
    /// <param name="refusal">The reason if the caller was not authenticated or was denied.</param>
    public void End(string outcome, string? refusal = null)
    {
        if (refusal is not null)
        {
            refusal = PrintableText.Shorten(refusal, TextLengthMax);
            audit.Refusal(this, outcome, refusal);
            IsSelected |= !hasKeys;
        }

        if (IsSelected && !(isWritten && outcome is Ok or Cancelled))
            audit.Access?.Add((Record: this, outcome, refusal), static (json, it) => it.Record.Write(json, it.outcome, it.refusal));
        isWritten = true;
    }

    private bool TryAdd(int sizeBytes)
    {
        IsSelected = true;
        var fits = itemsBytes + sizeBytes <= ItemsBytesMax;
        if (fits)
            itemsBytes += sizeBytes + ItemBytes;
        else
            omitted++;
        return fits;
    }

    private void Write(Utf8JsonWriter json, string outcome, string? refusal)
    {
        if (!string.IsNullOrEmpty(User))
            json.WriteString("user"u8, PrintableText.Shorten(User, TextLengthMax));
        json.WriteString("credential"u8, AuditText.Of(Credential));
        json.WriteString("address"u8, address);
        json.WriteString("call"u8, call);
        lock (gate)
            WriteArray(json, "keys"u8, keys, static (json, each) => each.Write(json));
        WriteArray(json, "actions"u8, actions, static (json, each) => json.WriteStringValue(each));
        if (omitted > 0)
            json.WriteNumber("omitted"u8, omitted);
        if (Lease != 0)
            json.WriteNumber("lease"u8, Lease);
        json.WriteString("outcome"u8, outcome);
        if (refusal is not null)
            json.WriteString("reason"u8, refusal);
        if (Succeeded is { } succeeded)
            json.WriteBoolean("succeeded"u8, succeeded);
        if (Revision.Value > 0)
            json.WriteNumber("revision"u8, Revision.Value);
    }

    private static void WriteArray<T>(Utf8JsonWriter json, ReadOnlySpan<byte> name, List<T>? items, Action<Utf8JsonWriter, T> write)
    {
        if (items is null)
            return;
        json.WriteStartArray(name);
        foreach (var item in items)
            write(json, item);
        json.WriteEndArray();
    }

    private readonly record struct Keys(string Operation, KeyRange Range, bool IsElse)
    {
        public void Write(Utf8JsonWriter json)
        {
            json.WriteStartObject();
            json.WriteString("op"u8, Operation);
            WriteKey(json, "key"u8, "key_base64"u8, Range.From.Span);
            if (Range.End is { } end)
                WriteKey(json, "end"u8, "end_base64"u8, end.Span);
            if (IsElse)
                json.WriteBoolean("else"u8, true);
            json.WriteEndObject();
        }

        private static void WriteKey(Utf8JsonWriter json, ReadOnlySpan<byte> name, ReadOnlySpan<byte> base64Name, ReadOnlySpan<byte> key)
        {
            if (Utf8.IsValid(key))
                json.WriteString(name, key);
            else
                json.WriteBase64String(base64Name, key);
        }
    }
}
