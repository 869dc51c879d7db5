using System.Text.Json;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Running;

/// <summary>
/// The server's process id and addresses, by default in <c>endpoints.json</c> in the data folder. Scripts read it to find a server that picked free ports.
/// The server writes it when it is ready and deletes it when it stops. Readers never see half a file.
/// </summary>
/// <param name="path">Path of the file. If null, the server writes no file.</param>
internal sealed class EndpointsFile(string? path)
{
    /// <summary>Name of the file in the data folder.</summary>
    public const string Name = "endpoints.json";

    /// <summary>The file that the settings name.</summary>
    public static EndpointsFile Of(ServerOptions options, DataFolder? folder) =>
        new(options.EndpointsFile.Length > 0 ? Path.GetFullPath(options.EndpointsFile) : folder?.PathOf(Name));

    /// <summary>Writes the file.</summary>
    public void Write(IReadOnlyList<BoundListener> listeners)
    {
        if (path is null)
        {
            return;
        }
        BoundListener[] kafka = [.. listeners.Where(l => l.KafkaName is not null)];
        string temporary = path + ".tmp";
        using (FileStream file = File.Create(temporary))
        using (Utf8JsonWriter json = new(file, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteNumber("pid", Environment.ProcessId);
            foreach (BoundListener listener in listeners.Except(kafka))
            {
                json.WriteString(listener.Protocol, listener.Address);
            }
            json.WriteString("kafka", kafka[0].Address);
            json.WriteStartObject("kafkaListeners");
            foreach (BoundListener listener in kafka)
            {
                json.WriteString(listener.KafkaName!, listener.Address);
            }
            json.WriteEndObject();
            json.WriteEndObject();
        }
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>Deletes the file if it exists.</summary>
    public void Remove()
    {
        if (path is not null)
        {
            File.Delete(path);
        }
    }
}
