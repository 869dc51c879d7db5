namespace StreamHouse.Kafka;

/// <summary>Reads the arrays of the generated messages.</summary>
internal static class KafkaReaderArrays
{
    private delegate T ReadNumber<out T>(ref KafkaReader reader);

    public static T[] ReadArray<T>(this ref KafkaReader reader, short version, bool flexible, int elementBytesMin)
        where T : IKafkaStruct<T> =>
        ReadElements<T>(ref reader, version, reader.ReadCount(flexible, elementBytesMin));

    public static T[]? ReadNullableArray<T>(this ref KafkaReader reader, short version, bool flexible, int elementBytesMin)
        where T : IKafkaStruct<T>
    {
        int count = reader.ReadNullableCount(flexible, elementBytesMin);
        return count < 0 ? null : ReadElements<T>(ref reader, version, count);
    }

    public static sbyte[] ReadInt8Array(this ref KafkaReader reader, bool flexible) =>
        ReadNumbers(ref reader, reader.ReadCount(flexible, sizeof(sbyte)), static (ref KafkaReader r) => r.ReadInt8());

    public static int[] ReadInt32Array(this ref KafkaReader reader, bool flexible) =>
        ReadNumbers(ref reader, reader.ReadCount(flexible, sizeof(int)), static (ref KafkaReader r) => r.ReadInt32());

    public static int[]? ReadNullableInt32Array(this ref KafkaReader reader, bool flexible)
    {
        int count = reader.ReadNullableCount(flexible, sizeof(int));
        return count < 0 ? null : ReadNumbers(ref reader, count, static (ref KafkaReader r) => r.ReadInt32());
    }

    public static long[] ReadInt64Array(this ref KafkaReader reader, bool flexible) =>
        ReadNumbers(ref reader, reader.ReadCount(flexible, sizeof(long)), static (ref KafkaReader r) => r.ReadInt64());

    public static string[] ReadStringArray(this ref KafkaReader reader, bool flexible) =>
        ReadStrings(ref reader, flexible, reader.ReadCount(flexible, flexible ? 1 : 2));

    public static string[]? ReadNullableStringArray(this ref KafkaReader reader, bool flexible)
    {
        int count = reader.ReadNullableCount(flexible, flexible ? 1 : 2);
        return count < 0 ? null : ReadStrings(ref reader, flexible, count);
    }

    private static T[] ReadNumbers<T>(ref KafkaReader reader, int count, ReadNumber<T> read)
    {
        if (count == 0)
        {
            return [];
        }

        var values = new T[count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = read(ref reader);
        }

        return values;
    }

    private static string[] ReadStrings(ref KafkaReader reader, bool flexible, int count)
    {
        if (count == 0)
        {
            return [];
        }

        reader.CountObjects(count);
        string[] values = new string[count];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = reader.ReadString(flexible);
        }

        return values;
    }

    private static T[] ReadElements<T>(ref KafkaReader reader, short version, int count)
        where T : IKafkaStruct<T>
    {
        if (count == 0)
        {
            return [];
        }

        reader.CountObjects(count);
        var elements = new T[count];
        for (int i = 0; i < elements.Length; i++)
        {
            elements[i] = T.Read(ref reader, version);
        }

        return elements;
    }
}
