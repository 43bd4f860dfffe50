using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Protocol.Cluster;
using Lutra.Protocol.History;
using Lutra.Protocol.Http;
using Lutra.Protocol.Keys;
using Lutra.Protocol.Leases;
using Lutra.Protocol.Transactions;
using Lutra.Protocol.Users;
using Lutra.Protocol.Watches;

namespace Lutra.Protocol.Json;

/// <summary>
/// Source-generated JSON for all bodies. Names are in snake case, and absent means null. Unknown members are refused in requests
/// (<see cref="Strict"/>) and ignored in answers (<see cref="Lenient"/>), so that old clients work with new servers.
/// </summary>
[JsonSerializable(typeof(KeyValueBody))]
[JsonSerializable(typeof(PutReply))]
[JsonSerializable(typeof(DeleteReply))]
[JsonSerializable(typeof(DuplicateReply))]
[JsonSerializable(typeof(KvReply))]
[JsonSerializable(typeof(PageReply))]
[JsonSerializable(typeof(TransactionBody))]
[JsonSerializable(typeof(TransactionReply))]
[JsonSerializable(typeof(CompactBody))]
[JsonSerializable(typeof(CompactReply))]
[JsonSerializable(typeof(GrantBody))]
[JsonSerializable(typeof(GrantReply))]
[JsonSerializable(typeof(RevokeReply))]
[JsonSerializable(typeof(LeaseReply))]
[JsonSerializable(typeof(LeasesReply))]
[JsonSerializable(typeof(WatchReply))]
[JsonSerializable(typeof(HistoryReply))]
[JsonSerializable(typeof(DiffReply))]
[JsonSerializable(typeof(RevisionReply))]
[JsonSerializable(typeof(ProblemBody))]
[JsonSerializable(typeof(StatusReply))]
[JsonSerializable(typeof(MembersReply))]
[JsonSerializable(typeof(MemberBody))]
[JsonSerializable(typeof(LeaveBody))]
[JsonSerializable(typeof(MoveLeaderBody))]
[JsonSerializable(typeof(MemberChangeReply))]
[JsonSerializable(typeof(LeaderChangeReply))]
[JsonSerializable(typeof(AuthReply))]
[JsonSerializable(typeof(LoginBody))]
[JsonSerializable(typeof(TokenReply))]
[JsonSerializable(typeof(UserBody))]
[JsonSerializable(typeof(PasswordBody))]
[JsonSerializable(typeof(UserReply))]
[JsonSerializable(typeof(UsersReply))]
[JsonSerializable(typeof(RoleBody))]
[JsonSerializable(typeof(RoleReply))]
[JsonSerializable(typeof(RolesReply))]
[JsonSerializable(typeof(PermissionBody))]
[JsonSerializable(typeof(AuthChangeReply))]
[JsonSerializable(typeof(VersionReply))]
[JsonSerializable(typeof(HealthReply))]
internal sealed partial class LutraJson : JsonSerializerContext
{
    /// <summary>The maximum nesting depth of a body. Each of the 128 levels of a nested transaction takes three.</summary>
    public const int DepthMax = 450;

    /// <summary>For reading requests.</summary>
    public static readonly LutraJson Strict = new(OptionsFor(JsonUnmappedMemberHandling.Disallow));

    /// <summary>For reading and writing answers.</summary>
    public static readonly LutraJson Lenient = new(OptionsFor(JsonUnmappedMemberHandling.Skip));

    /// <summary>For handwritten JSON. Escapes only what JSON requires.</summary>
    public static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private static JsonSerializerOptions OptionsFor(JsonUnmappedMemberHandling unknown) => new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        AllowDuplicateProperties = false,
        MaxDepth = DepthMax,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        UnmappedMemberHandling = unknown,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };
}
