using System.Security.Cryptography;
using System.Text;
using Lutra.Keyspace.Auth;
using Lutra.Node.Admission;
using Bcrypt = BCrypt.Net.BCrypt;

namespace Lutra.Node.Api;

/// <summary>
/// Hashes and checks passwords, which is slow on purpose. Uses at most half of the processors, so that a flood of login attempts does not
/// block other requests. Connections take turns, and the number of waiting checks is bounded.
/// </summary>
internal sealed class PasswordHashing(int cost)
{
    /// <summary>bcrypt ignores the bytes after this many, so longer passwords cannot be set.</summary>
    public const int PasswordBytesMax = 72;

    private const int WaitingMax = 256;

    // Checking against this hash takes as long for an unknown user as for a known one.
    private readonly Lazy<string> hashOfNobody = new(() => Hash(Convert.ToHexString(RandomNumberGenerator.GetBytes(16)), cost));
    private readonly SliceScheduler turns = new(Math.Max(1, Environment.ProcessorCount / 2));
    private int waiting;

    /// <summary>Throws <see cref="LutraException"/> for a password that is too long.</summary>
    public async ValueTask<string> HashAsync(string password, ClientAccount client, CancellationToken cancellationToken)
    {
        if (Encoding.UTF8.GetByteCount(password) is > PasswordBytesMax and var bytes)
            throw new LutraException(LutraError.TooLarge, $"The password has {bytes} bytes; the limit is {PasswordBytesMax}.");
        return await InTurnAsync(() => Hash(password, cost), client, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Accepts the hashes of etcd, also those of passwords that are longer than bcrypt reads.</summary>
    /// <param name="hash">Null for an unknown user: false, after the same time.</param>
    public async ValueTask<bool> VerifyAsync(string password, string? hash, ClientAccount client, CancellationToken cancellationToken)
    {
        var isKnown = hash is not null && AuthRules.IsHash(hash);
        return await InTurnAsync(() => Bcrypt.Verify(Normalize(password), isKnown ? hash! : hashOfNobody.Value), client, cancellationToken).ConfigureAwait(false) && isKnown;
    }

    /// <summary>Keeps a stored hash of this password, because a new one would end the user's tokens. Does not wait for a turn.</summary>
    public static string KeepOrHash(string password, string? stored, int cost) =>
        stored is not null && AuthRules.IsHash(stored) && Bcrypt.Verify(Normalize(password), stored) ? stored : Hash(password, cost);

    private async ValueTask<T> InTurnAsync<T>(Func<T> work, ClientAccount client, CancellationToken cancellationToken)
    {
        // One connection cannot fill the queue for others.
        if (Interlocked.Increment(ref waiting) > (client.Turns > 0 ? WaitingMax : 2 * WaitingMax))
        {
            Interlocked.Decrement(ref waiting);
            client.CountRefused();
            throw new LutraException(LutraError.Overloaded, $"Too many logins: at least {WaitingMax} password checks are pending on this node. Nothing was changed; try again later.");
        }

        try
        {
            using var turn = await turns.TurnAsync(client, cancellationToken).ConfigureAwait(false);
            return work();
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    private static string Hash(string password, int cost) => Bcrypt.HashPassword(Normalize(password), Bcrypt.GenerateSalt(cost));

    // The library throws on lone surrogates; they count as U+FFFD.
    private static string Normalize(string password) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(password));
}
