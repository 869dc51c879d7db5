namespace StreamHouse.Records.Json;

/// <summary>The JSON of a record is invalid. The message names the record and the field.</summary>
internal sealed class RecordJsonException(string message) : FormatException(message);
