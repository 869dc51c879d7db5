namespace StreamHouse.IntegrationTests.Guides;

/// <summary>A fenced block of a guide.</summary>
/// <param name="Page">Path of the page in the repository.</param>
/// <param name="Line">Line of the opening fence.</param>
/// <param name="Language">Language after the fence. Empty for drawings.</param>
/// <param name="Text">The lines between the fences.</param>
internal sealed record GuideBlock(string Page, int Line, string Language, string Text)
{
    /// <summary>Whether <see cref="GuideShell"/> runs the block.</summary>
    public bool IsRun => Language is "sh" or "bash" or "python" or "js";

    public override string ToString() => $"{Page}:{Line}";
}
