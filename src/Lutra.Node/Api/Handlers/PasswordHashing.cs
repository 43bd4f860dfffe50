using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Lutra.Keyspace.Commands;
using Lutra.Node.Admission;
using Bcrypt = BCrypt.Net.BCrypt;

namespace Lutra.Node.Api.Handlers;

/// <summary>
/// Hashes and checks passwords, which is slow on purpose. Uses at most half of the processors, so that a flood of login attempts does not
/// block other requests.
/// </summary>
internal sealed class PasswordHashing(int cost)
{
    /// <summary>bcrypt ignores the bytes after this many, so longer passwords cannot be set.</summary>
    public const int PasswordBytesMax = 72;

    // Checking against this hash takes as long for an unknown user as for a known one.
    private readonly Lazy<string> hashOfNobody = new(() => Hash(Convert.ToHexString(RandomNumberGenerator.GetBytes(16)), cost));
    private readonly PasswordQueue queue = new(Math.Max(1, Environment.ProcessorCount / 2));

    // Equal checks that wait at the same time share one result, as the replicas of a service all send the same password.
    private readonly ConcurrentDictionary<(string Name, string Password, string? Hash), Lazy<bool>> waiting = new();

    /// <summary>Throws <see cref="LutraException"/> for a password that is too long.</summary>
    public async ValueTask<string> HashAsync(string password, ClientAccount client, CancellationToken cancellationToken)
    {
        if (Encoding.UTF8.GetByteCount(password) is > PasswordBytesMax and var bytes)
            throw new LutraException(LutraError.TooLarge, $"The password has {bytes} bytes; the limit is {PasswordBytesMax}.");
        return await queue.RunAsync("", client, () => Hash(password, cost), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Accepts the hashes of etcd, also those of passwords that are longer than bcrypt reads.</summary>
    /// <param name="hash">Null for an unknown user: false, after the same time.</param>
    public async ValueTask<bool> VerifyAsync(
        string name, string password, string? hash, ClientAccount client, CancellationToken cancellationToken)
    {
        var isKnown = hash is not null && AuthRules.IsHash(hash);
        var key = (name, password, hash);
        var check = waiting.GetOrAdd(key, new Lazy<bool>(() => Bcrypt.Verify(Normalize(password), isKnown ? hash! : hashOfNobody.Value)));
        try
        {
            return await queue.RunAsync(name, client, () => check.Value, cancellationToken).ConfigureAwait(false) && isKnown;
        }
        finally
        {
            waiting.TryRemove(KeyValuePair.Create(key, check));
        }
    }

    /// <summary>Keeps a stored hash of this password, because a new one would end the user's tokens. Does not wait for a turn.</summary>
    public static string KeepOrHash(string password, string? stored, int cost) =>
        stored is not null && AuthRules.IsHash(stored) && Bcrypt.Verify(Normalize(password), stored) ? stored : Hash(password, cost);

    private static string Hash(string password, int cost) => Bcrypt.HashPassword(Normalize(password), Bcrypt.GenerateSalt(cost));

    // The library throws on lone surrogates; they count as U+FFFD.
    private static string Normalize(string password) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(password));
}
