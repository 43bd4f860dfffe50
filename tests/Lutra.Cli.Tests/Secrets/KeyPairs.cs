using System.Security.Cryptography;
using Lutra.Settings.Secrets;

namespace Lutra.Cli.Tests.Secrets;

/// <summary>A directory with the key pairs <c>old</c> and <c>new</c>, of the size that is quickest to generate.</summary>
public sealed class KeyPairs : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("lutra-secrets-").FullName;

    public KeyPairs()
    {
        foreach (var name in (string[])["old", "new"])
        {
            using var key = RSA.Create(2048);
            File.WriteAllLines(PathOf($"{name}.key"), [key.ExportPkcs8PrivateKeyPem()]);
            File.WriteAllLines(PathOf($"{name}.pub"), [key.ExportSubjectPublicKeyInfoPem()]);
        }
    }

    public string PathOf(string name) => Path.Combine(folder, name);

    public string Encrypt(string text, string file = "old.pub") => SecretValue.Encrypt(text, SecretKeyFile.ReadPublic(PathOf(file)));

    public void Dispose() => Directory.Delete(folder, recursive: true);

    internal SecretKeyRing Ring(params string[] files) => new(files.Select(PathOf), "the option");
}
