using System.Text.Json;
using Lutra.Node;
using Lutra.Node.Admission;
using Lutra.Node.Api.Audit;
using Lutra.Node.Model;
using Lutra.Protocol.Etcd;
using Lutra.Protocol.Http;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Calls.Errors;
using Lutra.Server.Logging;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Lutra.Server.Calls;

/// <summary>Begins and ends the <see cref="AccessRecord"/> of a request, in the same terms for all APIs.</summary>
internal static class AccessRecords
{
    /// <summary>Lends the server's log to a node that has none, and writes pending lines when the server has stopped.</summary>
    public static void Attach(LutraNode node, ILoggerFactory logging, CancellationToken stopped)
    {
        var logger = new PrintableLogging.Logger(logging.CreateLogger(AuditLog.Category));
        node.Lifecycle.Audit.Log ??= Write;
        stopped.Register(() => node.Lifecycle.Audit.Flush());

        void Write(NodeEvent happened)
        {
            var level = happened.Level == NodeEventLevel.Information ? LogLevel.Information : LogLevel.Warning;
            logger.Audit(level, happened.Message);
        }
    }

    /// <summary>Returns null if nothing would be logged: there is no access log, and nobody is denied.</summary>
    public static AccessRecord? Begin(LutraNode node, string call, ClientAccount client, RequiredAccess access, bool isOpenEnded)
    {
        var audit = node.Lifecycle.Audit;
        return audit.Access is null && !node.Auth.IsEnabled ? null : new AccessRecord(audit, call, client.Address)
        {
            IsOpenEnded = isOpenEnded,
            IsSelected = access != RequiredAccess.None && audit.Access is { SelectsAll: true },
        };
    }

    /// <summary>Records a request that was refused before it reached its API.</summary>
    public static void Refuse(LutraNode node, string call, ClientAccount client, Problem problem) =>
        new AccessRecord(node.Lifecycle.Audit, call, client.Address).End(problem);

    /// <summary>Notes who the caller claims to be, in case that authentication fails.</summary>
    public static void Claim(this AccessRecord record, in RequestCredentials given) => record.Claim(
        given.Name,
        given.Token is not null ? CredentialKind.Token : given.Name is not null ? CredentialKind.Password : CredentialKind.None);

    public static void End(this AccessRecord record, Exception failure)
    {
        if (ProblemOf(failure) is { } problem)
            record.End(problem);
        else
            record.End(CodeOf(failure));
    }

    public static string CodeOf(Exception failure) => ProblemOf(failure)?.Code ?? failure switch
    {
        BadHttpRequestException => ProblemCodes.InvalidArgument,
        OperationCanceledException or IOException => AccessRecord.Cancelled,
        _ => ProblemCodes.InternalError,
    };

    public static string CodeOf(GrpcStatusCode status) => JsonNamingPolicy.SnakeCaseLower.ConvertName(status.ToString());

    public static void End(this AccessRecord record, GrpcStatusCode status, string message) => record.End(
        CodeOf(status), status is GrpcStatusCode.PermissionDenied or GrpcStatusCode.Unauthenticated ? message : null);

    private static Problem? ProblemOf(Exception failure) =>
        failure is LutraException refused ? ErrorMap.ToProblem(refused) : (failure as RefusedException)?.Problem;

    // The details of other problems may quote a value.
    private static void End(this AccessRecord record, Problem problem) => record.End(
        problem.Code,
        problem.Status == StatusCodes.Status401Unauthorized || problem.Code == ProblemCodes.Denied ? problem.Detail ?? "" : null);
}
