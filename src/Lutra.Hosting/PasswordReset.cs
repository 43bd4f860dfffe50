using Lutra.Keyspace.Auth;
using Lutra.Node;
using Lutra.Node.Model.Options;

namespace Lutra.Hosting;

/// <summary>
/// The way back in for an operator who has lost root's password. If a node finds the file <see cref="FileName"/> in its data directory
/// when it starts, it gives root the password of <c>--initial-root-password</c>, and deletes the file. Whoever can create the file could
/// also change the data.
/// </summary>
internal sealed class PasswordReset(LutraNode node, Action<NodeEvent> log)
{
    public const string FileName = "reset-root-password";

    private readonly string file = Path.Combine(node.Options.Directory, FileName);

    public bool IsRequested => !node.Options.InMemory && File.Exists(file);

    /// <summary>Call once authentication is enabled.</summary>
    /// <exception cref="LutraException">The password may not have been set. The file is still there.</exception>
    public async Task RunAsync(string password, CancellationToken cancellationToken)
    {
        if (node.Auth.Users.GetValueOrDefault(AuthState.Root) is { NoPassword: true })
        {
            Warn($"{file} has no effect, because the user root was created without a password.");
            return;
        }

        await node.Users.ChangeAsync(new SetPassword(AuthState.Root, password), cancellationToken);
        Warn($"The user root now has the password from {node.Options.Names[OptionTable.InitialRootPassword]}, as {file} requested.");
        try
        {
            File.Delete(file);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            Warn($"Delete {file}, or every start resets the password again: {fault.Message}");
        }
    }

    public void WarnOfMissingPassword() =>
        Warn($"{file} has no effect without {node.Options.Names[OptionTable.InitialRootPassword]}, which has the new password.");

    private void Warn(string line) => log(new(NodeEventLevel.Warning, line));
}
