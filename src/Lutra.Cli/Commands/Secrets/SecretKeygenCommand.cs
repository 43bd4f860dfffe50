using System.CommandLine;
using System.Security.Cryptography;
using Lutra.Cli.Output;
using Lutra.Settings.Secrets;
using Lutra.Storage.Files;

namespace Lutra.Cli.Commands.Secrets;

internal sealed class SecretKeygenCommand : SecretCommand
{
    private const int KeyBits = 3072;

    private readonly Argument<string> name = new("name") { Description = "Writes the private key NAME.key and the public key NAME.pub" };

    public SecretKeygenCommand()
        : base("keygen", "Creates a key pair") => Add(name);

    protected override Task RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var stem = parsed.GetRequiredValue(name);
        if (Path.GetFileName(stem) is "" or "-")
            throw Usage("Specify a name for the files, as in: lutra secret keygen shop");
        var (privateFile, publicFile) = ($"{stem}.key", $"{stem}.pub");
        if (Array.Find([privateFile, publicFile], Path.Exists) is { } existing)
            throw Usage($"{FileNames.Show(existing)} already exists, and secrets may depend on it. Choose another name.");

        // The pattern also covers the copies that a rotation makes.
        GitIgnore.Add(Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(privateFile))!).FullName, "*.key");
        using var key = RSA.Create(KeyBits);
        var heading = $"Key id: {SecretKeyFile.IdOf(key)}\n";
        OutputFile.WriteText(privateFile, $"{heading}{key.ExportPkcs8PrivateKeyPem()}\n", isSecret: true);
        OutputFile.WriteText(publicFile, $"{heading}{key.ExportSubjectPublicKeyInfoPem()}\n", isSecret: false);
        Console.Out.WriteLine($"{FileNames.Show(publicFile)} encrypts, and can be shared.");
        Console.Out.WriteLine($"{FileNames.Show(privateFile)} decrypts. Git ignores it, so back it up elsewhere, but not in the store.");
        return Task.CompletedTask;
    }
}
