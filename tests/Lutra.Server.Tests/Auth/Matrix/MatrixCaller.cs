namespace Lutra.Server.Tests.Auth.Matrix;

/// <param name="Kind">The credential, as the access log names it.</param>
/// <param name="Name">A user of <see cref="AuthNode"/>, or a workload with the same roles. Without one: none, bad or expired.</param>
internal sealed record MatrixCaller(string Kind, string Name)
{
    // The names that a row admits. A row with "self" asks about the user reader.
    public const string Anybody = "none bad expired nothing reader writer both root", User = "nothing reader writer both root";
    public const string Read = "reader both root", Write = "writer both root", Both = "both root", Root = "root";

    public static readonly MatrixCaller[] All =
    [
        new("none", "none"), .. Of("token", $"bad expired {User}"), .. Of("password", "bad reader root"),
        .. Of("certificate", "bad writer root"), .. Of("workload_token", "bad expired reader root"), .. Of("spiffe", "writer root"),
    ];

    public bool HasCertificate => Kind is "certificate" or "spiffe";

    public string LoggedName => Kind switch
    {
        "workload_token" => $"ci:{Name}",
        "spiffe" => $"mesh:spiffe://mesh.test/{Name}",
        _ => Name,
    };

    private static IEnumerable<MatrixCaller> Of(string kind, string names) => names.Split(' ').Select(name => new MatrixCaller(kind, name));
}
