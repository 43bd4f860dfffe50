using Microsoft.Playwright;

namespace Lutra.Acceptance.Browser;

/// <summary>Reads a field of the console, whether it is a textarea or CodeMirror, which draws only the lines near the screen.</summary>
internal static class EditorAssertions
{
    public static Task<string> ContentAsync(this ILocator editor) =>
        editor.EvaluateAsync<string>("it => it.value ?? [...it.children].map(line => line.textContent).join('\\n')");

    public static Task<string> SelectionAsync(this ILocator editor) =>
        editor.EvaluateAsync<string>("it => it.value?.slice(it.selectionStart, it.selectionEnd) ?? `${it.getRootNode().getSelection()}`");

    public static Task UntilHoldsAsync(this ILocator editor, string text) =>
        Poll.UntilAsync(async () => await editor.ContentAsync() == text);
}
