namespace StreamHouse.KafkaCodec;

/// <summary>Writes the C# of the schemas into a folder. The build of StreamHouse.Kafka runs it.</summary>
internal static class Program
{
    private static int Main(string[] args)
    {
        if (args is not [string schemas, string output])
        {
            Console.Error.WriteLine("usage: kafka-codec SCHEMAS OUTPUT");
            return 2;
        }

        try
        {
            IReadOnlyDictionary<string, string> files = Generator.Generate(Generator.ReadSchemas(schemas));
            Directory.CreateDirectory(output);
            foreach ((string name, string text) in files)
            {
                File.WriteAllText(Path.Combine(output, name), text);
            }
            return 0;
        }
        catch (SchemaException e)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
    }
}
