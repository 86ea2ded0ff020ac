// Encodes each line of sparkplug.py with Eclipse Tahu, and prints it in hexadecimal digits.
// Two of three payloads are compressed.
import com.fasterxml.jackson.databind.*;
import java.util.*;
import org.eclipse.tahu.message.SparkplugBPayloadEncoder;
import org.eclipse.tahu.message.model.*;
import org.eclipse.tahu.util.*;

public class TahuEncoder {
  static final ObjectMapper JSON = new ObjectMapper();

  static Object valueOf(MetricDataType type, JsonNode value) throws Exception {
    if (type == MetricDataType.File) return new File("file", value.binaryValue());
    if (type == MetricDataType.Template) {
      Metric member = new Metric.MetricBuilder("rpm", MetricDataType.Int16, value.shortValue())
          .timestamp(null).createMetric();
      return new Template.TemplateBuilder().templateRef("motor").addMetric(member).createTemplate();
    }
    if (type == MetricDataType.DataSet) {
      Row row = new Row();
      row.addValue(new Value<>(DataSetDataType.Int16, value.at("/rows/0/0").shortValue()));
      return new DataSet.DataSetBuilder(1).addColumnName("a").addType(DataSetDataType.Int16)
          .addRow(row).createDataSet();
    }
    return JSON.treeToValue(value, type.getClazz());
  }

  public static void main(String[] arguments) throws Exception {
    java.io.PrintStream out = System.out;
    System.setOut(System.err);  // for Tahu's log
    for (Scanner in = new Scanner(System.in); in.hasNextLine();) {
      JsonNode message = JSON.readTree(in.nextLine());
      boolean isData = !message.get("birth").asBoolean();
      Date time = new Date(message.get("time").asLong());
      long seq = message.get("seq").asLong();
      var builder = new SparkplugBPayload.SparkplugBPayloadBuilder(seq).setTimestamp(time);
      for (JsonNode one : message.get("metrics")) {
        var type = (MetricDataType) MetricDataType.class.getField(one.get("type").asText()).get(null);
        builder.addMetric(
            new Metric.MetricBuilder(one.get("alias").asLong(), type, valueOf(type, one.get("value")))
                .name(isData ? null : one.get("name").asText()).timestamp(time).createMetric());
      }
      SparkplugBPayload payload = builder.createPayload();
      if (seq % 3 < 2)
        payload = PayloadUtil.compress(payload, CompressionAlgorithm.values()[(int) seq % 3], isData);
      out.println(HexFormat.of().formatHex(new SparkplugBPayloadEncoder().getBytes(payload, isData)));
    }
  }
}
