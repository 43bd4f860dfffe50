using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lutra.Keyspace.Model;
using Lutra.Storage.Files;
using Microsoft.IdentityModel.Tokens;

namespace Lutra.Server.Calls.Auth.Workloads;

/// <summary>
/// The public keys of one issuer, as this node has last read them. They are also kept on disk, because the issuer may store its own data
/// in this cluster. Thread-safe.
/// </summary>
internal sealed class KeySet
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan IntervalAfterFault = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(1);

    private readonly IssuerSettings issuer;
    private readonly TimeProvider time;
    private readonly string? path;
    private readonly Lock gate = new();
    private Task latest = Task.CompletedTask;
    private bool isQueued;
    private long? readAt;
    private string? saved;

    /// <param name="folder">The node's folder; null if it has none.</param>
    public KeySet(IssuerSettings issuer, string? folder, TimeProvider time)
    {
        (this.issuer, this.time) = (issuer, time);
        var source = SHA256.HashData(Encoding.UTF8.GetBytes($"{issuer.Url}\n{KeySource.LocationOf(issuer)}"));
        path = folder is null ? null : Path.Combine(folder, $"issuer-{Convert.ToHexStringLower(source, 0, 16)}.jwks");
        try
        {
            if (File.Exists(path))
                Keys = Parse(saved = File.ReadAllText(path));
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            // The first refresh replaces it.
        }
    }

    /// <summary>Each successful refresh makes a new list.</summary>
    public IList<SecurityKey> Keys { get; private set; } = [];

    /// <summary>Receives the ids of the added and of the withdrawn keys.</summary>
    public Action<string[], string[]>? Changed { get; init; }

    /// <summary>Why the last refresh failed; null if it did not.</summary>
    public string? Fault { get; private set; }

    /// <summary>Refreshes in the background, so that withdrawn keys stop working and faults are found before they matter.</summary>
    public void RefreshIfDue()
    {
        if (latest.IsCompleted && Age >= (Fault is null ? Interval : IntervalAfterFault))
            _ = RefreshAsync();
    }

    /// <summary>
    /// Completes after a read that began after this call. Callers share it, so forged tokens can neither flood the issuer nor keep the
    /// first token with a new key out.
    /// </summary>
    public Task RefreshAsync()
    {
        lock (gate)
        {
            if (!isQueued)
                (isQueued, latest) = (true, ReadAfterAsync(latest));
            return latest;
        }
    }

    private TimeSpan Age => readAt is { } last ? time.GetElapsedTime(last) : Interval;

    private async Task ReadAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (IntervalMin - Age is { Ticks: > 0 } pause)
            await Task.Delay(pause, time);
        lock (gate)
            (isQueued, readAt) = (false, time.GetTimestamp());
        try
        {
            var text = await KeySource.ReadAsync(issuer);
            Replace(Parse(text));
            if (path is not null && text != saved)
                FileReplacement.WriteText(path, text);
            (saved, Fault) = (text, Keys.Count == 0 ? "It has no RSA or ECDSA signing key." : null);
        }
        catch (Exception failure)
        {
            // Whatever the issuer or the disk does, the known keys stay in use.
            Fault = failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
                ? $"The TLS handshake failed; check ca_file: {failure.GetBaseException().Message}"
                : failure.Message;
        }
    }

    private void Replace(IList<SecurityKey> keys)
    {
        var (before, after) = (Keys.Select(key => key.KeyId).ToHashSet(), keys.Select(key => key.KeyId).ToHashSet());
        Keys = keys;
        if (!before.SetEquals(after))
            Changed?.Invoke([.. after.Except(before)], [.. before.Except(after)]);
    }

    private static IList<SecurityKey> Parse(string text)
    {
        try
        {
            // The library would take any object, such as an error message, for an empty set.
            if (JsonNode.Parse(text) is JsonObject set && set["keys"] is JsonArray)
                return new JsonWebKeySet(text).GetSigningKeys();
        }
        catch (Exception invalid) when (invalid is JsonException or ArgumentException or InvalidOperationException)
        {
            // Their messages quote the text, which may be any file.
        }

        throw new IOException("It is not a JSON Web Key Set.");
    }
}
