using Lutra.Abstractions.Text;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Options;

/// <summary>A secret that is given directly, or in a file that another option names.</summary>
internal static class SecretSetting
{
    private const int FileCharactersMax = 64 * 1024;

    /// <summary>Replaces each option that names such a file by the option that the file contains.</summary>
    public static OptionValues ReadFiles(OptionValues values, List<string> errors)
    {
        foreach (var option in OptionTable.All.OfType<TextOption>())
        {
            if (option.FileOf is not { } secret || values.OriginOf(option) is not { } origin)
                continue;
            var content = Read(new Setting(values.Get(option)!, origin), isText: secret != OptionTable.PeerSecret, errors);
            if (values.OriginOf(secret) is { } direct && values.Get(secret) != content)
                errors.Add($"{direct} and {origin} cannot be combined.");
            values = values.With(secret, content, origin);

            // A standby reads its file again when the password has changed.
            if (option != OptionTable.FollowUserFile)
                values = values.Without(option);
        }

        return values;
    }

    /// <summary>Refuses a secret that was set but is empty, as when a template passes a variable that is not defined.</summary>
    /// <param name="emptyOriginOf">Where an option was given without a value, or null.</param>
    public static void RefuseEmpty(OptionValues values, Func<OptionInfo, string?> emptyOriginOf, List<string> errors)
    {
        foreach (var ways in OptionTable.All.OfType<TextOption>().GroupBy(option => option.FileOf ?? option))
        {
            var isMissed = ways.Key.IsSecret && !ways.Any(values.Has) && (ways.Key.Needs is not { } needed || values.Has(needed));
            if (isMissed && ways.Select(emptyOriginOf).FirstOrDefault(origin => origin is not null) is { } empty)
                errors.Add($"{empty} is empty, so it would protect nothing. Give it a value, or remove it.");
        }
    }

    /// <param name="isText">False: any bytes will do, because nobody types them and all members read them alike.</param>
    private static string? Read(Setting file, bool isText, List<string> errors)
    {
        try
        {
            using TextReader reader = isText ? new TextInput(File.OpenRead(file.Text), file.Text) : new StreamReader(file.Text);
            var text = new char[FileCharactersMax + 1];
            if (reader.ReadBlock(text) is <= FileCharactersMax and var length)
                return new string(text, 0, length).TrimEnd('\r', '\n');
            errors.Add($"{file.Origin}: {file.Text} has more than {FileCharactersMax} characters, so it is not a secret.");
        }
        catch (LutraException unreadable)
        {
            errors.Add($"{file.Origin}: {unreadable.Message}");
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or ArgumentException)
        {
            errors.Add($"{file.Origin}: {file.Text} cannot be read: {fault.Message}");
        }

        return null;
    }
}
