using Microsoft.AspNetCore.Components.Forms;
using StreamHouse.PlainText;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Reads the file that a person has chosen for a text field.</summary>
internal static class TextFiles
{
    /// <exception cref="InvalidDataException">The file is too large, or is not text.</exception>
    public static async Task<string> ReadAsync(InputFileChangeEventArgs chosen, int bytesMax)
    {
        if (chosen.FileCount != 1 || chosen.File.Size > bytesMax)
        {
            throw new InvalidDataException($"Choose one file of at most {Formats.Number(bytesMax / 1024)} KiB.");
        }
        byte[] bytes = new byte[chosen.File.Size];
        await using Stream file = chosen.File.OpenReadStream(bytesMax);
        await file.ReadExactlyAsync(bytes);
        return TextInput.Clean(TextInput.Decode(bytes));
    }
}
