using System.Reflection;

namespace Lutra.Extensions.Tests.Manual;

/// <summary>The engine shows only the API that docs/reference/guarantees.md names.</summary>
public sealed class SupportedApiTests
{
    [Theory]
    [InlineData(
        "Lutra.Node",
        "BackupObject BackupOptions BackupRestoreOptions DirectoryDestination IBackupDestination LutraNode LutraNodeOptions LutraVersion "
        + "NodeEvent NodeEventLevel RestoredBackup RestoredNode")]
    [InlineData("Lutra.Tls", "ClientTlsOptions PeerTlsOptions TlsException TlsFiles TlsProtocols")]
    [InlineData("Lutra.Keyspace", "")]
    [InlineData("Lutra.Storage", "")]
    [InlineData("Lutra.Protocol", "")]
    [InlineData("Lutra.Hosting", "")]
    [InlineData("Lutra.Standby", "")]
    [InlineData("Lutra.Settings.Secrets", "")]
    public void Only_the_supported_types_are_public(string assembly, string supported) => Assert.Equal(
        supported, string.Join(' ', Assembly.Load(assembly).GetExportedTypes().Select(type => type.Name).Order(StringComparer.Ordinal)));
}
