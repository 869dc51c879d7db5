namespace StreamHouse.ApplyFiles;

/// <summary>A mistake in a file. Lines count from 1, and 0 stands for the whole file.</summary>
internal sealed class FileMistake(int line, string message, Exception? cause = null) : Exception(message, cause)
{
    public int Line => line;

    /// <summary>Writes a message in the form that editors and CI systems link to its line.</summary>
    public static string Describe(string file, int line, string message) => line > 0 ? $"{file}:{line}: {message}" : $"{file}: {message}";

    /// <summary>Ends a list that is not complete.</summary>
    public static string ListStops(string things) => $"The list stops here, but the file has more {things}.";
}
