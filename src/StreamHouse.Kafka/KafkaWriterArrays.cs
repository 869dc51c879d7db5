namespace StreamHouse.Kafka;

/// <summary>Writes the arrays and nullable structs of the generated messages.</summary>
internal static class KafkaWriterArrays
{
    public static void WriteNullableArray<T>(this ref KafkaWriter writer, T[]? elements, short version, bool flexible)
        where T : IKafkaStruct<T>
    {
        writer.WriteCount(elements?.Length ?? -1, flexible);
        foreach (T element in elements ?? [])
        {
            element.Write(ref writer, version);
        }
    }

    public static void WriteArray<T>(this ref KafkaWriter writer, T[]? elements, short version, bool flexible)
        where T : IKafkaStruct<T> =>
        writer.WriteNullableArray(elements ?? [], version, flexible);

    public static void WriteNullableStruct<T>(this ref KafkaWriter writer, T? value, short version)
        where T : class, IKafkaStruct<T>
    {
        writer.WriteInt8(value is null ? (sbyte)-1 : (sbyte)1);
        value?.Write(ref writer, version);
    }

    public static void WriteInt8Array(this ref KafkaWriter writer, sbyte[]? values, bool flexible)
    {
        values ??= [];
        writer.WriteCount(values.Length, flexible);
        foreach (sbyte value in values)
        {
            writer.WriteInt8(value);
        }
    }

    public static void WriteNullableInt32Array(this ref KafkaWriter writer, int[]? values, bool flexible)
    {
        writer.WriteCount(values?.Length ?? -1, flexible);
        foreach (int value in values ?? [])
        {
            writer.WriteInt32(value);
        }
    }

    public static void WriteInt32Array(this ref KafkaWriter writer, int[]? values, bool flexible) =>
        writer.WriteNullableInt32Array(values ?? [], flexible);

    public static void WriteInt64Array(this ref KafkaWriter writer, long[]? values, bool flexible)
    {
        values ??= [];
        writer.WriteCount(values.Length, flexible);
        foreach (long value in values)
        {
            writer.WriteInt64(value);
        }
    }

    public static void WriteNullableStringArray(this ref KafkaWriter writer, string[]? values, bool flexible)
    {
        writer.WriteCount(values?.Length ?? -1, flexible);
        foreach (string value in values ?? [])
        {
            writer.WriteString(value, flexible);
        }
    }

    public static void WriteStringArray(this ref KafkaWriter writer, string[]? values, bool flexible) =>
        writer.WriteNullableStringArray(values ?? [], flexible);
}
