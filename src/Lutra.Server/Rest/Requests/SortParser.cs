using Lutra.Protocol.Transactions;
using Lutra.Server.Calls.Errors;

namespace Lutra.Server.Rest.Requests;

internal static class SortParser
{
    /// <param name="what">The start of the error message, such as "'sort'".</param>
    public static SortTarget Parse(string? name, string what) => name switch
    {
        null or SortNames.Key => SortTarget.Key,
        SortNames.Version => SortTarget.Version,
        SortNames.CreateRevision => SortTarget.CreateRevision,
        SortNames.Revision => SortTarget.ModRevision,
        SortNames.Value => SortTarget.Value,
        _ => throw new RefusedException(Problem.Malformed($"{what} must be key, version, create_revision, revision or value, not {Quoted.Of(name)}.")),
    };
}
