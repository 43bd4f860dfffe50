namespace Lutra.Acceptance.S3;

/// <summary>Commands that run another command with given AWS variables, and without this machine's AWS configuration and proxies.</summary>
internal static class AwsVariables
{
    /// <param name="variables">NAME=value; later ones take precedence.</param>
    public static string[] Only(params string[] variables) =>
    [
        "env", .. Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsInherited).Select(name => $"--unset={name}"),
        "AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/nonexistent/config", "AWS_SHARED_CREDENTIALS_FILE=/nonexistent/credentials",
        .. variables,
    ];

    /// <summary>With an endpoint and the keys of the tests.</summary>
    public static string[] ForStore(Uri endpoint, params string[] variables) => Only(
        [$"AWS_ENDPOINT_URL={endpoint}", $"AWS_ACCESS_KEY_ID={Minio.AccessKey}", $"AWS_SECRET_ACCESS_KEY={Minio.SecretKey}", .. variables]);

    /// <summary>The output of <c>lutra backup list s3://bucket/prefix</c> under such a command.</summary>
    public static async Task<string> ListBackupAsync(string[] command)
    {
        using var list = LutraProcess.Under(command, "backup", "list", "s3://bucket/prefix");
        await list.ExitedAsync(TimeSpan.FromMinutes(3));
        return list.Output;
    }

    private static bool IsInherited(string name) =>
        name.StartsWith("AWS_", StringComparison.Ordinal) || name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase);
}
