using Lutra.Protocol.Operators;
using Lutra.Server.Calls.Auth;

namespace Lutra.Server.Rest.Backup;

/// <summary>What an operator tells the cluster about its continuous backup.</summary>
internal static class BackupRoutes
{
    public static RestRoute[] All => [RestRoute.Post(OperatorPaths.BackupAcknowledge, RequiredAccess.Root, AcknowledgeAsync)];

    private static async Task AcknowledgeAsync(RestCall call)
    {
        call.RequireNoQuery();
        call.Reply(new AcknowledgeReply(await call.Node.AcknowledgeBackupDamageAsync(call.Aborted)), OperatorJson.Default.AcknowledgeReply);
    }
}
