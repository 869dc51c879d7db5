namespace StreamHouse.PlainText;

/// <summary>Expands the <c>~</c> of a path. A shell does not do that in files, in quotes, or after <c>--option=</c>.</summary>
internal static class HomePath
{
    /// <exception cref="DirectoryNotFoundException">The path needs the home folder, and the user has none.</exception>
    public static string Expand(string path) => path.Length == 0 ? throw new FileNotFoundException("The path is empty.")
        : path is not (['~'] or ['~', '/' or '\\', ..]) ? path
        : Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) is { Length: > 0 } home
            ? Path.Join(home, path.AsSpan(Math.Min(2, path.Length)))
            : throw new DirectoryNotFoundException($"'{path}' begins with ~, but this user has no home folder. Write the whole path.");
}
