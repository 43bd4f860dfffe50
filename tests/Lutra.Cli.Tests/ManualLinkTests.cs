using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace Lutra.Cli.Tests;

/// <summary>Checks that every reference to a page of the manual leads somewhere, and that an index leads to every page.</summary>
public sealed partial class ManualLinkTests
{
    private static readonly string root = Repository.Root();
    private static readonly string docs = Path.Combine(root, "docs");

    [Fact]
    public void Every_link_leads_to_a_file_and_a_heading()
    {
        var links = SourceFiles().Where(IsPage).SelectMany(LinksOf).ToArray();
        Assert.True(links.Length > 200, $"Only {links.Length} links were found.");
        AssertAllExist(links);
    }

    [Fact]
    public void Every_page_that_a_source_file_mentions_exists()
    {
        var mentions = SourceFiles()
            .SelectMany(file => Mention().Matches(File.ReadAllText(file)).Select(found => Reference.To(found.Value, root, file)))
            .ToArray();
        Assert.True(mentions.Length > 50, $"Only {mentions.Length} mentions were found.");
        AssertAllExist(mentions);
    }

    [Fact]
    public void The_manual_or_the_design_pages_list_every_page()
    {
        string[] indexes = [Path.Combine(docs, "README.md"), Path.Combine(docs, "design", "README.md")];
        var pages = Directory.EnumerateFiles(docs, "*.md", SearchOption.AllDirectories);
        Assert.Empty(pages.Except(indexes.SelectMany(LinksOf).Select(link => link.Target)));
    }

    private static void AssertAllExist(Reference[] references)
    {
        var broken = references.Where(reference => !reference.Exists).ToArray();
        Assert.True(broken.Length == 0, string.Join('\n', broken.AsEnumerable()));
    }

    private static bool IsPage(string path) => path.EndsWith(".md", StringComparison.Ordinal);

    private static IEnumerable<Reference> LinksOf(string page) =>
        Link().Matches(File.ReadAllText(page)).Select(found => found.Groups[1].Value)
            .Where(target => !target.Contains("://", StringComparison.Ordinal))
            .Select(target => Reference.To(target, Path.GetDirectoryName(page)!, page));

    // Other files and folders in the root can be build output or the data of a running node.
    private static IEnumerable<string> SourceFiles()
    {
        string[] folders = [".ci", "bench", "build", "clients", "dashboards", "deploy", "docs", "samples", "scripts", "src", "tests"];
        return folders.SelectMany(folder => FilesBelow(Path.Combine(root, folder)))
            .Concat(Directory.EnumerateFiles(root, "*.md")).Append(Path.Combine(root, "check")).Append(Path.Combine(root, "pack"));
    }

    private static FileSystemEnumerable<string> FilesBelow(string folder) =>
        new(folder, (ref entry) => entry.ToFullPath(), new EnumerationOptions { RecurseSubdirectories = true })
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory && entry.Length < 1024 * 1024,
            ShouldRecursePredicate = (ref entry) => entry.FileName is not ("bin" or "obj" or "node_modules" or "TestResults"),
        };

    // GitHub derives an anchor from a heading in this way.
    private static string AnchorOf(string heading) =>
        string.Concat(heading.ToLowerInvariant().Where(letter => char.IsLetterOrDigit(letter) || letter is ' ' or '-' or '_'))
            .Replace(' ', '-');

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?")]
    private static partial Regex Mention();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    private sealed record Reference(string Source, string Target, string? Anchor)
    {
        public bool Exists => Anchor is null
            ? Path.Exists(Target)
            : File.Exists(Target) && Heading().Matches(File.ReadAllText(Target)).Any(found => AnchorOf(found.Groups[1].Value) == Anchor);

        public static Reference To(string text, string relativeTo, string source)
        {
            var parts = text.Split('#');
            return new(source, parts[0].Length == 0 ? source : Path.GetFullPath(parts[0], relativeTo), parts.ElementAtOrDefault(1));
        }

        public override string ToString() =>
            $"{Path.GetRelativePath(root, Source)}: there is no {Path.GetRelativePath(root, Target)}{(Anchor is null ? "" : "#")}{Anchor}";
    }
}
